/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.observers.TestObserver;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.grpc.client.GrpcClient;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class StreamWriterTest {
    private static final StreamName STREAM = new StreamName("scope", "stream");
    private static final int ROUNDS = 20;
    private static final int THREADS = 3;
    /** Bounds memory use, since all offered events are retained until the loop closes. */
    private static final int MAX_OFFERED = 1_000_000;

    private final ClientLoopGroup loops = ClientLoopGroup.start(1);
    private final ClientLoop loop = loops.all().get(0);

    private final LoopResources resources = resources(loops);

    /** One promise per segment lookup. Accessed on the event loop. */
    private final List<Promise<List<StreamSegment>>> lookups = new ArrayList<>();

    private final WriteTarget target = new WriteTarget() {
        @Override
        public Future<List<StreamSegment>> segments() {
            Promise<List<StreamSegment>> lookup = Promise.promise();
            lookups.add(lookup);
            return lookup.future();
        }

        @Override
        public String nameOf(long segmentId) {
            return "scope/stream/0.#epoch.0";
        }

        @Override
        public Future<List<StreamSegment>> successors(long segmentId) {
            return Future.succeededFuture(List.of());
        }

        @Override
        public HeadraceException notWritableError() {
            return new SealedException("stream is sealed");
        }
    };

    /** Creates resources that target an address with no server listening. */
    private static LoopResources resources(ClientLoopGroup loops) {
        return LoopResources.create(
                loops.all().get(0),
                GrpcClient.client(loops.vertx()),
                loops.vertx().createNetClient(),
                ClientOptions.of(URI.create("tcp://127.0.0.1:1")));
    }

    @AfterEach
    void tearDown() {
        loops.close().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void preservesEventOrderWhenNoteTimeTriggersSegmentLookup() {
        StreamWriter writer = new StreamWriter(resources, STREAM, target, WriterOptions.defaults());
        List<Integer> inOrder = new CopyOnWriteArrayList<>();
        var noteTimeCall = writer.noteTime(1).onErrorComplete().subscribe();
        writer.offer(event(1, inOrder));
        onLoop(() -> lookups.get(0).complete(List.of(new StreamSegment(0, 0, 1))));
        writer.offer(event(2, inOrder));
        onLoop(() -> lookups.forEach(lookup -> lookup.tryComplete(List.of(new StreamSegment(0, 0, 1)))));
        // Discarding fails the events in the order they would have been sent.
        writer.discard();
        onLoop(() -> {});
        assertThat(inOrder).containsExactly(1, 2);
        noteTimeCall.dispose();
    }

    /** Otherwise an application that retries all retryable errors would loop indefinitely. */
    @Test
    void rejectsWritesAsNonRetryableAfterFailure() {
        StreamWriter writer = new StreamWriter(resources, STREAM, target, WriterOptions.defaults());
        List<HeadraceException> causes = new CopyOnWriteArrayList<>();
        writer.offer(failing(causes));
        onLoop(() -> lookups.get(0).fail(new UnavailableException("server unavailable")));
        writer.offer(failing(causes));
        onLoop(() -> {});
        assertThat(causes).extracting(HeadraceException::isRetryable).containsExactly(true, false);
    }

    /**
     * The loop routes 4,096 events per turn. Here, the turn that runs the close ends exactly at the last claimed event.
     */
    @Test
    void acceptsAllQueuedEventsBeforeClosing() {
        StreamWriter writer = new StreamWriter(resources, STREAM, target, WriterOptions.defaults());
        List<HeadraceException> causes = new CopyOnWriteArrayList<>();
        onLoop(() -> {
            for (int i = 0; i < 4 * 4_096; i++) {
                writer.offer(failing(causes));
            }
            loop.execute(() -> {
                writer.offer(failing(causes));
                var unused = writer.close().onErrorComplete().subscribe();
            });
        });
        for (int turn = 0; turn < 10; turn++) {
            onLoop(() -> {});
        }
        assertThat(causes).isEmpty();
    }

    @Test
    void enforcesInFlightLimitWhenEventSizeGrows() {
        long limit = 1_000_000;
        int large = 10_000;
        StreamWriter writer = new StreamWriter(
                resources, STREAM, target, WriterOptions.defaults().withMaxBytesInFlight(limit));
        List<PendingEvent> inFlight = new ArrayList<>();
        TestObserver<Void> written = WriteSubscriber.of(
                        Flowable.range(0, 3_000).map(i -> new byte[i < 1_000 ? 1 : large]),
                        (payload, outcome) -> {
                            PendingEvent event = PendingEvent.of("key", payload, outcome);
                            inFlight.add(event);
                            return event;
                        },
                        writer)
                .test();
        while (!inFlight.isEmpty()) {
            assertThat(inFlight.stream().mapToLong(PendingEvent::heldBytes).sum())
                    .isLessThan(limit + 64L * (large + 100));
            List<PendingEvent> first = inFlight.subList(0, (inFlight.size() + 1) / 2);
            List<PendingEvent> durable = List.copyOf(first);
            first.clear();
            durable.forEach(PendingEvent::onDurable);
        }
        written.assertComplete();
    }

    @Test
    void failsEachEventOnceWhenRacingWithClose() throws InterruptedException {
        for (int round = 0; round < ROUNDS; round++) {
            ClientLoopGroup closingLoops = ClientLoopGroup.start(1);
            StreamWriter writer = new StreamWriter(resources(closingLoops), STREAM, target, WriterOptions.defaults());
            AtomicInteger offered = new AtomicInteger();
            Queue<Integer> notified = new ConcurrentLinkedQueue<>();
            List<Thread> threads = Stream.generate(() -> new Thread(() -> {
                        while (notified.isEmpty() && offered.get() < MAX_OFFERED) {
                            writer.offerUnchecked(event(offered.incrementAndGet(), notified));
                        }
                    }))
                    .limit(THREADS)
                    .toList();
            threads.forEach(Thread::start);
            closingLoops.close().toCompletionStage().toCompletableFuture().join();
            for (Thread thread : threads) {
                thread.join();
            }
            assertThat(notified.size()).isEqualTo(offered.get());
            assertThat(notified.stream().distinct().count()).isEqualTo(offered.get());
        }
    }

    private void onLoop(Runnable task) {
        loop.completable(() -> {
                    task.run();
                    return Future.succeededFuture();
                })
                .blockingAwait();
    }

    private static PendingEvent event(int number, Collection<Integer> failedNumbers) {
        return event(cause -> failedNumbers.add(number));
    }

    private static PendingEvent failing(Collection<HeadraceException> causes) {
        return event(causes::add);
    }

    private static PendingEvent event(Consumer<HeadraceException> failed) {
        return PendingEvent.of("key", new byte[1], new PendingEvent.Callback() {
            @Override
            public void onDurable(long heldBytes) {
                throw new AssertionError("unexpected acknowledgement without a segment store");
            }

            @Override
            public void onFailed(HeadraceException cause) {
                failed.accept(cause);
            }
        });
    }
}
