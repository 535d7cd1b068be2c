/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ProcessingException;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.ProblemException;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.junit5.VertxExtension;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the limits on unacknowledged events and the errors sent when a membership ends. */
@ExtendWith(VertxExtension.class)
final class SocketMembershipTest {

    private Context context;

    /** Connects lazily, so it never connects in these tests. */
    private final HeadraceClient client = HeadraceClient.connect(URI.create("tcp://127.0.0.1:1"));

    private LargeEventFetcher largeEvents;
    private final RecordingPeer peer = new RecordingPeer();
    /** The positions that the member has acknowledged. */
    private final BlockingQueue<Position> acknowledged = new LinkedBlockingQueue<>();

    @BeforeEach
    void setUp(Vertx vertx) {
        context = vertx.getOrCreateContext();
        largeEvents = new LargeEventFetcher(client, context, new UnsentBytesLimiter(new ByteBudget(1)));
    }

    @AfterEach
    void tearDown() throws Exception {
        client.close();
    }

    /** Records all messages and never applies backpressure. */
    private static final class RecordingPeer implements MemberPeer {
        final BlockingQueue<JsonObject> events = new LinkedBlockingQueue<>();
        final BlockingQueue<ProblemException> errors = new LinkedBlockingQueue<>();

        @Override
        public Outgoing encode(JsonObject message, Event<byte[]> event) {
            return new Outgoing(1, () -> {
                respond(message);
                return Future.succeededFuture();
            });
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
        public int batchBytes() {
            return EventFlow.BATCH_BYTES;
        }

        @Override
        public boolean isFull() {
            return false;
        }

        @Override
        public void respond(JsonObject message) {
            events.add(message);
        }

        @Override
        public void sendError(String id, Throwable cause) {
            errors.add((ProblemException) cause);
        }

        @Override
        public Runnable watchSilence(Duration timeout, Runnable onSilent) {
            return () -> {};
        }
    }

    /** Records its acknowledgement, unless it is stale. */
    private record TestDelivery(Event<byte[]> event, BlockingQueue<Position> acknowledged, boolean isStale)
            implements Delivery<byte[]> {
        @Override
        public int attempt() {
            return 1;
        }

        @Override
        public boolean ack() {
            return !isStale && acknowledged.add(event.position());
        }

        @Override
        public boolean nack(Throwable cause) {
            return !isStale;
        }

        @Override
        public boolean release() {
            return !isStale;
        }

        @Override
        public void extendTimeout() {}

        @Override
        public void onRecall(Runnable action) {}
    }

    private PeerMembership join(Flowable<Event<byte[]>> events) {
        return join(events, false);
    }

    private PeerMembership join(Flowable<Event<byte[]>> events, boolean isStale) {
        PeerMembership member = new PeerMembership(
                "g",
                StreamName.of("s/g"),
                peer,
                stream -> {
                    if (!stream.name().equals("a")) {
                        throw new ProblemException(403, "permission denied");
                    }
                    return Future.succeededFuture();
                },
                context,
                largeEvents,
                Duration.ofSeconds(10),
                () -> {});
        context.runOnContext(nothing ->
                member.join(events.map(event -> new TestDelivery(event, acknowledged, isStale)), Integer.MAX_VALUE));
        return member;
    }

    private <T> T onLoop(Supplier<T> task) throws Exception {
        Promise<T> done = Promise.promise();
        context.runOnContext(nothing -> done.complete(task.get()));
        return done.future().await(HANG_SECONDS, TimeUnit.SECONDS);
    }

    private void acknowledge(PeerMembership member, JsonObject event) throws Exception {
        onLoop(() -> {
            member.ackUpTo(event.getString("delivery"));
            return true;
        });
    }

    private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        T next = queue.poll(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(next).isNotNull();
        return next;
    }

    @Test
    void suggestsRejoinAfterAckTimeout() throws Exception {
        join(Flowable.error(new ProcessingException(event(1).pointer(), "was not acknowledged", null)));
        ProblemException error = next(peer.errors);
        assertThat(error.status()).isEqualTo(408);
        assertThat(error).hasMessageContaining("join again");
    }

    @Test
    void reportsStaleAcknowledgement() throws Exception {
        PeerMembership member = join(Flowable.just(event(1)).concatWith(Flowable.never()), true);
        String delivery = next(peer.events).getString("delivery");
        assertThat(onLoop(() -> catchThrowable(() -> member.ack(delivery))))
                .isInstanceOf(ProblemException.class)
                .hasMessageContaining("is stale");
    }

    @Test
    void limitsUnacknowledgedEvents() throws Exception {
        PeerMembership member = join(Flowable.range(1, Integer.MAX_VALUE).map(number -> event(number)));
        while (!onLoop(member::isFull)) {
            Thread.onSpinWait();
        }
        assertThat(peer.events).hasSizeLessThan(PeerMembership.MAX_PENDING_EVENTS + EventFlow.MAX_BATCH_EVENTS);
        for (int i = 1; i <= 2 * PeerMembership.MAX_PENDING_EVENTS; i++) {
            acknowledge(member, next(peer.events));
            assertThat(next(acknowledged)).isEqualTo(event(i).position());
        }
    }

    @Test
    void suggestsRejoinAfterTruncation() throws Exception {
        join(Flowable.error(new TruncatedException("s/a/0.#epoch.0 was truncated", 8)));
        ProblemException error = next(peer.errors);
        assertThat(error.status()).isEqualTo(410);
        assertThat(error).hasMessageContaining("was truncated").hasMessageContaining("join again");
    }

    @Test
    void reportsDeniedStreamWithItsOwnStatus() throws Exception {
        PeerMembership authorizer = join(Flowable.never());
        authorizer.authorize(StreamName.of("s/a")).blockingAwait();

        join(authorizer.authorize(StreamName.of("s/b")).toFlowable());

        assertThat(next(peer.errors).status()).isEqualTo(403);
    }

    private static Event<byte[]> event(int number) {
        Position position = new Position(Map.of("s/a/0.#epoch.0", new SegmentPosition(number, Optional.empty())));
        return new Event<>(new byte[0], new EventPointer("s/a/0.#epoch.0", number, 8), () -> position);
    }
}
