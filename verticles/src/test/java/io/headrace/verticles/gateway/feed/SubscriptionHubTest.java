/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import static io.headrace.verticles.gateway.feed.SimulatedStream.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.client.Event;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.TruncatedException;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.EventEncoding;
import io.headrace.formats.EventFilter;
import io.headrace.formats.JsonBody;
import io.headrace.formats.StreamCursor;
import io.headrace.testkit.leak.LeavesBudgetsInUse;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@LeavesBudgetsInUse("the simulation stops with open subscriptions")
final class SubscriptionHubTest {
    private static final long MEMORY_BYTES = 4 << 20;

    private SimulatedStream stream = new SimulatedStream(1);
    private SubscriptionHub hub = newHub(MEMORY_BYTES);

    @Test
    @Seeded
    void deliversEveryEventOnceAndInKeyOrderThroughScalingStallsAndReconnects() {
        Seeds.run(2, 60, seed -> {
            stream = new SimulatedStream(seed);
            hub = newHub(MEMORY_BYTES << seed % 3);
            List<Peer> peers = new ArrayList<>(List.of(new Peer(ReadFrom.earliest())));
            for (int step = 0; step < 300; step++) {
                act(peers);
                stream.run(stream.random.nextInt(stream.random.nextInt(30) == 0 ? 4_000 : 30));
            }
            peers.forEach(Peer::unblock);
            stream.run(300_000);
            assertThat(stream.readers).as("readers").hasSize(1);
            for (Peer peer : peers) {
                assertThat(peer.errors).isEmpty();
                assertThat(peer.selected(peer.received)).isEqualTo(peer.selected(stream.written));
                assertThat(peer.caughtUp).isOne();
            }
            stream.seal();
            stream.run(10_000);
            assertThat(peers).allMatch(peer -> peer.hasEnded);
            assertThat(hub.reservedBytes()).isZero();
        });
    }

    private void act(List<Peer> peers) {
        Peer peer = peers.get(stream.random.nextInt(peers.size()));
        switch (stream.random.nextInt(26)) {
            case 0 -> peers.add(new Peer(stream.random.nextInt(4) == 0 ? ReadFrom.earliest() : ReadFrom.latest()));
            case 1, 2 -> stream.scale();
            case 3, 4 -> peer.reconnect();
            case 5 -> peer.isFull = true;
            case 6, 7, 8 -> peer.unblock();
            case 9, 10 -> peer.permit(stream.random.nextInt(20));
            case 11 -> stream.append(30);
            case 12, 13 -> {
                String key = SimulatedStream.nameOf(stream.random.nextInt(SimulatedStream.KEYS));
                Peer keyed = new Peer(
                        stream.random.nextInt(4) == 0 ? ReadFrom.earliest() : ReadFrom.latest(),
                        key.substring(stream.random.nextInt(key.length())));
                keyed.permit(stream.random.nextInt(40));
                peers.add(keyed);
            }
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

    @Test
    void involvesOnlyMatchingSubscribersInEvent() {
        List<Peer> idle = List.of(keyedPeer("001"), keyedPeer("1"));
        List<Peer> matching = List.of(keyedPeer("000"), keyedPeer("00"), keyedPeer("0"));
        idle.forEach(peer -> peer.flushes = 0);
        appendSlowly(0, 20);
        assertThat(matching).allMatch(peer -> peer.received[0] == 20);
        assertThat(idle).allMatch(peer -> peer.flushes == 0);

        stream.append(0, true);
        stream.run(1_000);
        assertThat(stream.metadataFetches).isOne();
        assertThat(matching).allMatch(peer -> peer.received[0] == 21);
        assertThat(idle).allMatch(peer -> peer.fetches == 0);
    }

    @Test
    void advancesIdleSubscriberThroughScalingAndDiscardedEvents() {
        Peer idle = keyedPeer("111");
        stream.scale();
        appendSlowly(0, 200);
        stream.run(2 * FeedReader.REFRESH_MILLIS);
        assertThat(stream.countsBefore(Objects.requireNonNull(idle.position))).isEqualTo(stream.written);
        assertThat(stream.lookups).isOne();

        idle.flushes = 0;
        stream.run(60_000);
        assertThat(idle.flushes).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, TailFeed.MAX_MATCHES + 2, 200})
    void keepsMatchesOfStalledSubscriber(int count) {
        hub = newHub(4 * MEMORY_BYTES);
        Peer peer = keyedPeer("000");
        for (int others : List.of(1, 200)) {
            peer.isFull = true;
            appendSlowly(0, count);
            appendSlowly(1, others);
            peer.unblock();
            stream.run(60_000);
            assertThat(peer.received[0]).isEqualTo(stream.written[0]);
        }
        assertThat(peer.errors).isEmpty();
    }

    @Test
    void chargesFeedToOldestSubscriberUntilItCloses() {
        ByteBudget state = limitState(1 << 20);
        long own = PeerLimits.subscriptionBytes(1);
        long feed = PeerLimits.tailReaderBytes(1);
        Peer first = keyedPeer("0");
        Peer second = keyedPeer("1");
        assertThat(state.usageByOwner()).isEqualTo(Map.of(first.owner(), own + feed, second.owner(), own));

        first.subscription.cancel();
        assertThat(state.usageByOwner()).isEqualTo(Map.of(second.owner(), own + feed));

        second.subscription.cancel();
        assertThat(stream.readers).hasSize(1);
        assertThat(state.usageByOwner()).isEqualTo(Map.of(second.owner(), feed));

        stream.run(5_000);
        assertThat(stream.readers).isEmpty();
        assertThat(state.inFlight()).isZero();
    }

    @Test
    void endsOnlySubscribersThatCannotAffordNewSegments() {
        ByteBudget state = limitState(4 << 20);
        Peer large = keyedPeer("0");
        Peer small = keyedPeer("1");
        state.shareOf(large.owner()).reserve(2 << 20);

        stream.segmentListener.accept(100);
        appendSlowly(7, 10);
        assertThat(large.errors).singleElement().asString().contains("site/0 has used its share");
        assertThat(small.errors).isEmpty();
        assertThat(small.received[7]).isEqualTo(10);
        assertThat(state.shareOf(small.owner()).inFlight())
                .isEqualTo(PeerLimits.subscriptionBytes(100) + PeerLimits.tailReaderBytes(100));

        stream.segmentListener.accept(1_000);
        stream.run(2 * SubscriptionHub.TICK_MILLIS);
        assertThat(small.errors).hasSize(1);
        assertThat(stream.readers).isEmpty();
        assertThat(state.usageByOwner()).containsOnlyKeys(large.owner());
    }

    private ByteBudget limitState(long bytes) {
        ByteBudget state = new ByteBudget(bytes);
        hub = new SubscriptionHub(stream, new ByteBudget(MEMORY_BYTES), new MemoryLimiter("subscriptions", state));
        return state;
    }

    private SubscriptionHub newHub(long bytes) {
        return new SubscriptionHub(stream, new ByteBudget(bytes / 2), MemoryLimiter.unlimited());
    }

    private void appendSlowly(int key, int count) {
        for (int i = 0; i < count; i++) {
            stream.append(key, false);
            stream.run(50);
        }
    }

    private Peer keyedPeer(String prefix) {
        Peer peer = new Peer(ReadFrom.latest(), prefix);
        peer.unblock();
        stream.run(100);
        return peer;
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
        int flushes;
        int fetches;
        private final ReadFrom from;
        private final String prefix;
        private FeedSubscription subscription;
        private @Nullable StreamCursor position;
        private int[] storedBeforeStart = {};
        private long permits;

        Peer(ReadFrom from) {
            this(from, "");
        }

        /** @param prefix a key, the start of one, or empty for no filter */
        Peer(ReadFrom from, String prefix) {
            this.prefix = prefix;
            this.from = from;
            subscription = subscribe();
        }

        private boolean selects(int key) {
            return SimulatedStream.nameOf(key).startsWith(prefix);
        }

        int[] selected(int[] counts) {
            return IntStream.range(0, counts.length)
                    .filter(this::selects)
                    .map(key -> counts[key])
                    .toArray();
        }

        private EventFilter filter() {
            String field = prefix.length() == SimulatedStream.nameOf(0).length() ? "key" : "keyPrefix";
            return prefix.isEmpty() ? EventFilter.NONE : EventFilter.parse(JsonBody.of(JsonObject.of(field, prefix)));
        }

        private FeedSubscription subscribe() {
            permits = 0;
            caughtUp = 0;
            storedBeforeStart = stream.isScaling() ? new int[SimulatedStream.KEYS] : stream.written.clone();
            FeedSubscription created = hub.create(NAME, filter(), this);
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
            expect(selects(written.key()), "an event has another key");
            expect(
                    prefix.isEmpty()
                            ? derived.toCut().equals(after.toCut())
                            : derived.hasSameSegments(after) && after.hasReached(derived),
                    "the derived position differs");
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
            flushes++;
            return stream.random.nextBoolean() ? Future.succeededFuture() : stream.delay(10);
        }

        @Override
        public BudgetOwner owner() {
            return new BudgetOwner("site", prefix);
        }

        @Override
        public Future<Void> awaitQuota(long scannedBytes) {
            return Future.succeededFuture();
        }

        @Override
        public Future<Void> fetch(
                Event<byte[]> event, BooleanSupplier isWanted, Function<Event<byte[]>, Future<Void>> delivery) {
            fetches++;
            return stream.delay(100)
                    .compose(fetched ->
                            isWanted.getAsBoolean() ? delivery.apply(stream.load(event)) : Future.succeededFuture());
        }

        @Override
        public void onCaughtUp(StreamCursor reported) {
            caughtUp++;
            for (int key = 0; key < received.length; key++) {
                expect(!selects(key) || received[key] >= storedBeforeStart[key], "caught up too early");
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
