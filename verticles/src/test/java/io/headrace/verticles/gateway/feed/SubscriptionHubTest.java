/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import static io.headrace.verticles.gateway.feed.SimulatedStream.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.TruncatedException;
import io.headrace.formats.EventEncoding;
import io.headrace.formats.StreamCursor;
import io.headrace.testkit.leak.LeavesBudgetsInUse;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

@LeavesBudgetsInUse("the simulation stops with open subscriptions")
final class SubscriptionHubTest {
    private static final long MEMORY_BYTES = 4 << 20;
    private static final int SEEDS = Integer.getInteger("headrace.seeds", 60);

    private SimulatedStream stream = new SimulatedStream(1);
    private SubscriptionHub hub = new SubscriptionHub(stream, MEMORY_BYTES);

    @Test
    void deliversEveryEventOnceAndInKeyOrderThroughScalingStallsAndReconnects() {
        for (int seed = 0; seed < SEEDS; seed++) {
            stream = new SimulatedStream(seed);
            hub = new SubscriptionHub(stream, MEMORY_BYTES << seed % 3);
            List<Peer> peers = new ArrayList<>(List.of(new Peer(ReadFrom.earliest())));
            for (int step = 0; step < 300; step++) {
                act(peers);
                stream.run(stream.random.nextInt(stream.random.nextInt(30) == 0 ? 4_000 : 30));
            }
            peers.forEach(Peer::unblock);
            stream.run(60_000);
            assertThat(stream.readers).as("readers with seed %d", seed).hasSize(1);
            for (Peer peer : peers) {
                assertThat(peer.errors).as("seed %d", seed).isEmpty();
                assertThat(peer.received).as("seed %d", seed).isEqualTo(stream.written);
                assertThat(peer.caughtUp).as("seed %d", seed).isOne();
            }
            stream.seal();
            stream.run(10_000);
            assertThat(peers).allMatch(peer -> peer.hasEnded);
            assertThat(hub.reservedBytes()).isZero();
        }
    }

    private void act(List<Peer> peers) {
        Peer peer = peers.get(stream.random.nextInt(peers.size()));
        switch (stream.random.nextInt(24)) {
            case 0 -> peers.add(new Peer(stream.random.nextInt(4) == 0 ? ReadFrom.earliest() : ReadFrom.latest()));
            case 1, 2 -> stream.scale();
            case 3, 4 -> peer.reconnect();
            case 5 -> peer.isFull = true;
            case 6, 7, 8 -> peer.unblock();
            case 9, 10 -> peer.permit(stream.random.nextInt(20));
            case 11 -> stream.append(30);
            default -> stream.append(1);
        }
    }

    @Test
    void sharesOneReadAndOneEncodingEvenInReconnectStorm() {
        List<Peer> peers = unblockedPeers(1_000, ReadFrom.latest());
        stream.append(3);
        stream.run(1_000);
        stream.append(3);
        peers.forEach(Peer::reconnect);
        peers.forEach(Peer::unblock);
        for (int i = 0; i < 100; i++) {
            stream.run(10);
            assertThat(stream.readers).hasSize(1);
        }
        assertThat(stream.lookups).isEqualTo(4);
        assertThat(peers).allSatisfy(peer -> {
            assertThat(peer.received).isEqualTo(stream.written);
            assertThat(peer.lastEncoding).isSameAs(peers.get(0).lastEncoding);
        });
    }

    @Test
    void stalledSubscribersHoldBoundedMemoryAndBlockNobody() {
        stream.append(20);
        List<Peer> stalled =
                Stream.generate(() -> new Peer(ReadFrom.earliest())).limit(50).toList();
        List<Peer> healthy = new ArrayList<>(unblockedPeers(1, ReadFrom.latest()));
        healthy.addAll(unblockedPeers(1, ReadFrom.earliest()));
        for (int i = 0; i < 300; i++) {
            stream.append(1);
            stream.run(200);
            assertThat(healthy.get(0).received).isEqualTo(stream.written);
            assertThat(hub.reservedBytes()).isLessThan(MEMORY_BYTES + 2 * TailFeed.ROUND_BYTES);
        }
        assertThat(healthy.get(1).received).isEqualTo(stream.written);
        assertThat(stream.readers).hasSize(1);
        stalled.forEach(Peer::unblock);
        stream.run(300_000);
        assertThat(stalled).allSatisfy(peer -> assertThat(peer.received).isEqualTo(stream.written));
    }

    @Test
    void reportsFeedFailureOnlyIfItRecurs() {
        Peer peer = unblockedPeers(1, ReadFrom.latest()).get(0);
        for (int failures = 0; failures < 2; failures++) {
            stream.readers.get(0).fail(new TruncatedException("truncated", 1));
            stream.run(1_000);
            assertThat(peer.errors).hasSize(failures);
        }
    }

    @Test
    void rejectsPositionInsideSharedEvent() {
        Peer healthy = unblockedPeers(1, ReadFrom.latest()).get(0);
        stream.append(2);
        Peer forged = unblockedPeers(1, ReadFrom.cut(new StreamCut(NAME, Map.of(0L, 5L))))
                .get(0);
        assertThat(forged.errors).singleElement().asString().contains("is inside event");
        assertThat(healthy.received).isEqualTo(stream.written);
    }

    private List<Peer> unblockedPeers(int count, ReadFrom from) {
        List<Peer> peers = Stream.generate(() -> new Peer(from)).limit(count).toList();
        peers.forEach(Peer::unblock);
        stream.run(1_000);
        return peers;
    }

    /** Derives its position as a peer of protocol version 2 does, and checks what it receives. */
    private final class Peer implements FeedSink {
        final List<String> errors = new ArrayList<>();
        int[] received = new int[SimulatedStream.KEYS];
        byte[] lastEncoding = {};
        boolean isFull;
        boolean hasEnded;
        int caughtUp;
        private final ReadFrom from;
        private FeedSubscription subscription;
        private @Nullable StreamCursor position;
        private int[] storedBeforeStart = {};
        private long permits;

        Peer(ReadFrom from) {
            this.from = from;
            subscription = subscribe();
        }

        private FeedSubscription subscribe() {
            permits = 0;
            caughtUp = 0;
            storedBeforeStart = stream.isScaling() ? new int[SimulatedStream.KEYS] : stream.written.clone();
            FeedSubscription created = hub.create(NAME, event -> true, this);
            var unused = created.start(position == null ? from : ReadFrom.cut(position.toCut()));
            return created;
        }

        void reconnect() {
            subscription.cancel();
            subscription = subscribe();
            permit(stream.random.nextInt(100));
        }

        void permit(long count) {
            permits += count;
            subscription.permit(count);
        }

        void unblock() {
            isFull = false;
            permit(1_000_000);
        }

        private void expect(boolean condition, String error) {
            if (!condition) {
                errors.add(error);
            }
        }

        @Override
        public void onSubscribed(@Nullable StreamCursor start) {
            if (start != null && position == null) {
                received = stream.countsBefore(start);
                addPosition(start);
            }
        }

        @Override
        public boolean isFull() {
            return isFull;
        }

        @Override
        public int add(FeedEvent event, StreamCursor after) {
            SimulatedStream.Written written = stream.at(event.segment(), event.offset());
            expect(written.number() == received[written.key()]++, "an event is out of order");
            expect(permits-- > 0, "an event has no permit");
            StreamCursor derived = Objects.requireNonNull(position);
            derived.setOffsetAt(derived.indexOf(event.segment()), event.endOffset());
            expect(derived.toCut().equals(after.toCut()), "the derived position differs");
            if (!written.isLarge()) {
                lastEncoding = event.encoded(EventEncoding.JSON);
            }
            return FeedSubscription.BATCH_BYTES / 4;
        }

        @Override
        public void addPosition(StreamCursor reported) {
            position = StreamCursor.parse(NAME, reported.toString());
        }

        @Override
        public Future<Void> flush() {
            return stream.random.nextBoolean() ? Future.succeededFuture() : stream.delay(10);
        }

        @Override
        public Future<Void> awaitQuota() {
            return Future.succeededFuture();
        }

        @Override
        public Future<Void> fetch(
                Event<byte[]> event, BooleanSupplier isWanted, Function<Event<byte[]>, Future<Void>> delivery) {
            return stream.delay(100)
                    .compose(fetched -> isWanted.getAsBoolean() ? delivery.apply(event) : Future.succeededFuture());
        }

        @Override
        public void onCaughtUp(StreamCursor reported) {
            caughtUp++;
            for (int key = 0; key < received.length; key++) {
                expect(received[key] >= storedBeforeStart[key], "caught up too early");
            }
        }

        @Override
        public void onEnd() {
            hasEnded = true;
        }

        @Override
        public void onFailure(Throwable cause) {
            errors.add(cause.toString());
        }
    }
}
