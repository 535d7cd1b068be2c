/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Position;
import io.headrace.codecs.flow.ByteBudget;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.schedulers.Schedulers;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
final class EventFlowTest {
    private Context context;

    /** Connects lazily, so it never connects in these tests. */
    private final HeadraceClient client = HeadraceClient.connect(URI.create("tcp://127.0.0.1:1"));

    private LargeEventFetcher largeEvents;

    @BeforeEach
    void setUp(Vertx vertx) {
        context = vertx.getOrCreateContext();
        largeEvents = new LargeEventFetcher(client, context, new UnsentBytesLimiter(new ByteBudget(1)));
    }

    @AfterEach
    void tearDown() throws Exception {
        client.close();
    }

    /** A sink that becomes full after a given number of events. */
    private static final class RecordingSink implements EventFlow.Sink<Integer> {
        final List<Integer> events = new ArrayList<>();
        final Promise<Void> first = Promise.promise();
        final Promise<List<Integer>> full = Promise.promise();
        private final int capacity;
        private final Future<Void> written;

        RecordingSink(int capacity) {
            this(capacity, Future.succeededFuture());
        }

        /** @param written the future returned for each simulated socket write */
        RecordingSink(int capacity, Future<Void> written) {
            this.capacity = capacity;
            this.written = written;
        }

        @Override
        public Channel channel() {
            return new EmbeddedChannel();
        }

        @Override
        public Future<Void> awaitQuota() {
            return Future.succeededFuture();
        }

        @Override
        public int lengthOf(Integer number) {
            return number;
        }

        @Override
        public boolean isFull() {
            return events.size() >= capacity;
        }

        @Override
        public Future<Void> onEvent(Integer number) {
            events.add(number);
            first.tryComplete();
            if (isFull()) {
                full.tryComplete(List.copyOf(events));
            }
            return written;
        }

        @Override
        public void onEnd() {}

        @Override
        public void onFailure(Throwable cause) {
            full.tryFail(cause);
        }
    }

    private static Event<byte[]> event(int bytes) {
        return new Event<>(new byte[bytes], new EventPointer("s/a/0.#epoch.0", 0, bytes), () -> new Position(Map.of()));
    }

    @Test
    void requestsLargeEventsOneAtATime() throws Exception {
        AtomicLong emitted = new AtomicLong();
        RecordingSink peer = new RecordingSink(3);
        EventFlow<Integer> flow = new EventFlow<>(context, largeEvents, peer);
        context.runOnContext(nothing -> {
            flow.permit(Long.MAX_VALUE);
            flow.start(
                    Flowable.range(1, 1000).subscribeOn(Schedulers.single()).map(number -> {
                        emitted.incrementAndGet();
                        return event(1 << 20);
                    }),
                    read -> read.value().length);
        });
        assertThat(peer.full.future().await(HANG_SECONDS, TimeUnit.SECONDS)).hasSize(3);
        assertThat(emitted).hasValue(3);
    }

    @Test
    void waitsForWriteBeforeRequestingNextBatch() throws Exception {
        AtomicLong requested = new AtomicLong();
        Promise<Void> written = Promise.promise();
        RecordingSink peer = new RecordingSink(2, written.future());
        EventFlow<Integer> flow = new EventFlow<>(context, largeEvents, peer);
        context.runOnContext(nothing -> {
            flow.permit(Long.MAX_VALUE);
            flow.start(
                    Flowable.range(1, 1000)
                            .subscribeOn(Schedulers.single())
                            .map(number -> event(1 << 20))
                            .doOnRequest(number -> requested.incrementAndGet()),
                    read -> read.value().length);
        });
        var unused = peer.first.future().await(HANG_SECONDS, TimeUnit.SECONDS);
        Promise<Long> later = Promise.promise();
        context.runOnContext(nothing -> later.complete(requested.get()));
        assertThat(later.future().await(HANG_SECONDS, TimeUnit.SECONDS)).isEqualTo(1);
        context.runOnContext(nothing -> written.complete());
        assertThat(peer.full.future().await(HANG_SECONDS, TimeUnit.SECONDS)).hasSize(2);
    }

    @Test
    void limitsDeliveryToPermits() throws Exception {
        RecordingSink peer = new RecordingSink(100);
        EventFlow<Integer> flow = new EventFlow<>(context, largeEvents, peer);
        context.runOnContext(nothing -> {
            flow.permit(70);
            flow.permit(30);
            flow.start(
                    Flowable.range(1, 1000).subscribeOn(Schedulers.single()).map(EventFlowTest::event),
                    read -> read.value().length);
        });
        List<Integer> expected = Flowable.range(1, 100).toList().blockingGet();
        assertThat(peer.full.future().await(HANG_SECONDS, TimeUnit.SECONDS)).isEqualTo(expected);
    }
}
