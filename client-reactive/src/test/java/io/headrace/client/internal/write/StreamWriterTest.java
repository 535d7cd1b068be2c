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
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.loop.Loops;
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
    private static final int MOST_OFFERED = 1_000_000;

    private final Loops loops = Loops.start(1);
    private final Loop loop = loops.all().get(0);

    private final Resources resources = resources(loops);

    /** One promise per segment lookup. Accessed on the event loop. */
    private final List<Promise<List<StreamSegment>>> questions = new ArrayList<>();

    private final WriteTarget target = new WriteTarget() {
        @Override
        public Future<List<StreamSegment>> segments() {
            Promise<List<StreamSegment>> question = Promise.promise();
            questions.add(question);
            return question.future();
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
        public HeadraceException ended() {
            return new SealedException("stream is sealed");
        }
    };

    /** Creates resources that target an address with no server listening. */
    private static Resources resources(Loops loops) {
        return Resources.on(
                loops.all().get(0),
                GrpcClient.client(loops.vertx()),
                loops.vertx().createNetClient(),
                ClientOptions.of(URI.create("tcp://127.0.0.1:1")));
    }

    @AfterEach
    void end() {
        loops.end().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void eventsKeepTheirOrderWhoeverAsksForTheSegments() {
        StreamWriter writer = new StreamWriter(resources, STREAM, target, WriterOptions.defaults());
        List<Integer> inOrder = new CopyOnWriteArrayList<>();
        var noting = writer.noteTime(1).onErrorComplete().subscribe();
        writer.offer(event(1, inOrder));
        onLoop(() -> questions.get(0).complete(List.of(new StreamSegment(0, 0, 1))));
        writer.offer(event(2, inOrder));
        onLoop(() -> questions.forEach(question -> question.tryComplete(List.of(new StreamSegment(0, 0, 1)))));
        // Discarding fails the events in the order they would have been sent.
        writer.discard();
        onLoop(() -> {});
        assertThat(inOrder).containsExactly(1, 2);
        noting.dispose();
    }

    /** Otherwise an application that retries all retryable errors would loop indefinitely. */
    @Test
    void itIsOfNoUseToTryAgainWithAWriterThatHasLostAnEvent() {
        StreamWriter writer = new StreamWriter(resources, STREAM, target, WriterOptions.defaults());
        List<HeadraceException> causes = new CopyOnWriteArrayList<>();
        writer.offer(failing(causes));
        onLoop(() -> questions.get(0).fail(new UnavailableException("server unavailable")));
        writer.offer(failing(causes));
        onLoop(() -> {});
        assertThat(causes).extracting(HeadraceException::isRetryable).containsExactly(true, false);
    }

    /**
     * The loop routes 4,096 events per turn. Here, the turn that runs the close ends exactly at the last claimed event.
     */
    @Test
    void theClosingDoesNotOvertakeAnEventBehindManyOthers() {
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
    void aFlowKeepsItsBoundWhenEventsBecomeLarger() {
        long bound = 1_000_000;
        int large = 10_000;
        StreamWriter writer = new StreamWriter(
                resources, STREAM, target, WriterOptions.defaults().withMaxBytesInFlight(bound));
        List<PendingEvent> inFlight = new ArrayList<>();
        TestObserver<Void> written = FlowWrite.of(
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
                    .isLessThan(bound + 64L * (large + 100));
            List<PendingEvent> first = inFlight.subList(0, (inFlight.size() + 1) / 2);
            List<PendingEvent> durable = List.copyOf(first);
            first.clear();
            durable.forEach(PendingEvent::durable);
        }
        written.assertComplete();
    }

    @Test
    void whatMeetsTheClosingIsToldOnce() throws InterruptedException {
        for (int round = 0; round < ROUNDS; round++) {
            Loops ending = Loops.start(1);
            StreamWriter writer = new StreamWriter(resources(ending), STREAM, target, WriterOptions.defaults());
            AtomicInteger offered = new AtomicInteger();
            Queue<Integer> told = new ConcurrentLinkedQueue<>();
            List<Thread> threads = Stream.generate(() -> new Thread(() -> {
                        while (told.isEmpty() && offered.get() < MOST_OFFERED) {
                            writer.offerUnchecked(event(offered.incrementAndGet(), told));
                        }
                    }))
                    .limit(THREADS)
                    .toList();
            threads.forEach(Thread::start);
            ending.end().toCompletionStage().toCompletableFuture().join();
            for (Thread thread : threads) {
                thread.join();
            }
            assertThat(told.size()).isEqualTo(offered.get());
            assertThat(told.stream().distinct().count()).isEqualTo(offered.get());
        }
    }

    private void onLoop(Runnable task) {
        loop.completable(() -> {
                    task.run();
                    return Future.succeededFuture();
                })
                .blockingAwait();
    }

    private static PendingEvent event(int number, Collection<Integer> ended) {
        return event(cause -> ended.add(number));
    }

    private static PendingEvent failing(Collection<HeadraceException> causes) {
        return event(causes::add);
    }

    private static PendingEvent event(Consumer<HeadraceException> failed) {
        return PendingEvent.of("key", new byte[1], new PendingEvent.Outcome() {
            @Override
            public void durable(long heldBytes) {
                throw new AssertionError("unexpected acknowledgement without a segment store");
            }

            @Override
            public void failed(HeadraceException cause) {
                failed.accept(cause);
            }
        });
    }
}
