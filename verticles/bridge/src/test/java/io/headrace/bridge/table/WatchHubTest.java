/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.ReaderScheduler;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.client.TableName;
import io.headrace.client.TablePosition;
import io.headrace.client.TableVersion;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.JsonBody;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class WatchHubTest {
    private static final int READERS = 2;

    private final List<Peer> peers = new ArrayList<>();
    private final List<Gateway> gateways = new ArrayList<>();
    private TableName watchedName = TableName.of("s/t");
    private SimulatedTable table = new SimulatedTable(1);

    @AfterEach
    void releaseEverything() {
        peers.forEach(peer -> peer.watch.cancel());
        table.run(5_000);
        assertThat(table.openReads).isZero();
        assertThat(gateways).allMatch(gateway -> gateway.buffers.inFlight() + gateway.readers.reservedBytes() == 0);
        peers.clear();
        gateways.clear();
    }

    @Test
    @Seeded
    void viewsConvergeWithoutDecreasingVersionsThroughStallsFailoversAndReconnects() {
        Seeds.run(2, 60, seed -> {
            table = new SimulatedTable(seed);
            gateways.addAll(List.of(new Gateway(2 << 10), new Gateway(1 << 20)));
            watchPrefix("");
            for (int step = 0; step < 400; step++) {
                act();
                table.run(table.random.nextInt(table.random.nextInt(50) == 0 ? 3_000 : 20));
            }
            peers.forEach(Peer::unblock);
            table.run(20_000);
            assertThat(table.openReads).as("reads").isLessThanOrEqualTo(gateways.size());
            for (Peer peer : peers) {
                assertThat(peer.errors).isEmpty();
                assertThat(peer.view).isEqualTo(table.versions(peer.isSelected));
                assertThat(peer.view.values()).allMatch(TablePosition.parse(peer.position)::includes);
            }
            releaseEverything();
        });
    }

    private void act() {
        Peer peer = peers.get(table.random.nextInt(peers.size()));
        String key = Integer.toString(table.random.nextInt(60), 4);
        switch (table.random.nextInt(40)) {
            case 0 -> watchPrefix(key.substring(0, table.random.nextInt(2)));
            case 1 ->
                peers.add(
                        table.random.nextBoolean()
                                ? new Peer(JsonObject.of("key", key), key::equals)
                                : new Peer(
                                        JsonObject.of("from", "12", "to", "2"), name -> name.matches("(1[23]|2).*")));
            case 2 -> table.forgetChanges();
            case 3, 4, 5, 6 -> peer.reconnect();
            case 7 -> peer.isFull = true;
            case 8, 9, 10, 11 -> peer.unblock();
            case 12, 13, 14 -> peer.permit(table.random.nextInt(10));
            case 15, 16, 17, 18 -> table.remove(key);
            case 19, 20, 21, 22, 23 -> table.put("2", 1);
            default -> table.put(key, table.random.nextInt(60) == 0 ? PeerWatch.BATCH_BYTES : 10);
        }
    }

    @Test
    @Tag("long")
    void resumesTenThousandWatchesWithinReadBudgetAndWakesOnlyMatchingOnes() {
        gateways.add(new Gateway(1 << 20));
        for (int user = 0; user < 10_000; user++) {
            table.put(user + "/a", 10);
            watchPrefix(user + "/").unblock();
        }
        table.run(400_000);
        peers.forEach(Peer::reconnect);
        table.run(400_000);
        assertThat(table.snapshots).isEqualTo(peers.size());
        assertThat(table.lookups).isEqualTo(4);
        assertThat(table.maxOpenReads).isEqualTo(READERS + 1);
        assertThat(table.openReads).isOne();

        peers.forEach(peer -> peer.wasPolled = false);
        table.put("77/b", 10);
        table.run(1_000);
        assertThat(peers).filteredOn(peer -> peer.wasPolled).containsExactly(peers.get(77));
        assertThat(peers.get(77).view).containsOnlyKeys("77/a", "77/b");
    }

    @Test
    void holdsNothingForStalledWatches() {
        Gateway gateway = new Gateway(64 << 10);
        gateways.add(gateway);
        watchPrefix("").permit(1);
        table.run(2_000);
        IntStream.range(0, 10).forEach(key -> table.put("k" + key, 10));
        IntStream.range(0, 2 * READERS).forEach(i -> watchPrefix("").permit(1));
        Peer healthy = watchPrefix("");
        healthy.unblock();
        table.run(4_000);
        assertThat(healthy.view).hasSize(10);

        for (int i = 0; i < 1_000; i++) {
            table.put("k" + i % 10, 1_000);
            table.run(30);
            assertThat(gateway.buffers.inFlight()).isLessThan(2 * gateway.buffers.limit());
        }
        assertThat(gateway.readers.reservedBytes()).isZero();
        peers.forEach(Peer::unblock);
        table.run(5_000);
        assertThat(peers).allMatch(peer -> peer.view.equals(table.versions(key -> true)));
    }

    @Test
    void stalledSnapshotsDoNotQueueAheadOfOtherTables() {
        gateways.add(new Gateway(1 << 20));
        IntStream.range(0, 10).forEach(key -> table.put("k" + key, 10));
        IntStream.range(0, 100).forEach(i -> watchPrefix("").permit(1));
        table.run(100);

        watchedName = TableName.of("s/other");
        Peer healthy = watchPrefix("");
        healthy.unblock();
        table.run(3_000);
        assertThat(healthy.view).hasSize(10);
    }

    @Test
    void slowSnapshotsYieldToOthersAndStillFinish() {
        gateways.add(new Gateway(1 << 20));
        IntStream.range(0, 50).forEach(key -> table.put("k" + key, 10));
        IntStream.range(0, 2 * READERS).forEach(i -> watchPrefix(""));
        for (int i = 0; i < 600; i++) {
            peers.forEach(peer -> peer.permit(1 - peer.permits));
            table.run(100);
        }
        assertThat(table.snapshots).isGreaterThan(peers.size());
        assertThat(peers).allMatch(peer -> peer.view.size() == 50);
    }

    private Peer watchPrefix(String prefix) {
        Peer peer = new Peer(JsonObject.of("prefix", prefix), key -> key.startsWith(prefix));
        peers.add(peer);
        return peer;
    }

    private final class Gateway {
        final ReaderScheduler readers =
                new ReaderScheduler(table, new ByteBudget(2 * READERS * PeerWatch.READER_BYTES));
        final ByteBudget buffers;
        final WatchHub hub;

        Gateway(long bufferBytes) {
            buffers = new ByteBudget(bufferBytes);
            hub = new WatchHub(
                    table,
                    table,
                    readers,
                    buffers,
                    new UnsentBytesLimiter(new ByteBudget(1)),
                    MemoryLimiter.unlimited());
        }
    }

    private final class Peer implements WatchSink {
        final TableSelection selection;
        final Predicate<String> isSelected;
        final Map<String, TableVersion> view = new HashMap<>();
        final Map<String, Long> offsets = new HashMap<>();
        final Set<String> unlisted = new HashSet<>();
        final List<String> errors = new ArrayList<>();
        String position = "";
        PeerWatch watch;
        long permits;
        boolean isFull;
        boolean wasPolled;

        Peer(JsonObject fields, Predicate<String> isSelected) {
            this.selection = TableSelection.parse(JsonBody.of(fields));
            this.isSelected = isSelected;
            this.watch = connect();
        }

        private PeerWatch connect() {
            WatchHub hub = gateways.get(table.random.nextInt(gateways.size())).hub;
            PeerWatch created = hub.create(WatchRequest.of(watchedName, selection, position), this);
            created.permit(permits);
            var unused = created.start();
            return created;
        }

        void reconnect() {
            watch.cancel();
            watch = connect();
        }

        void permit(long count) {
            permits += count;
            watch.permit(count);
        }

        void unblock() {
            isFull = false;
            permit(1_000_000);
        }

        @Override
        public Future<Void> send(ChangeBatch batch) {
            JsonObject message = new JsonObject(batch.toJson());
            if (message.containsKey("snapshotStart")) {
                unlisted.addAll(view.keySet());
                position = "";
            }
            message.getJsonArray("changes").forEach(change -> apply((JsonObject) change));
            if (message.containsKey("snapshotEnd")) {
                view.keySet().removeAll(unlisted);
                unlisted.clear();
            }
            position = message.getString("position", position);
            return table.random.nextBoolean()
                    ? Future.succeededFuture()
                    : Future.future(written -> table.schedule(table.random.nextInt(30), written::complete));
        }

        private void apply(JsonObject change) {
            String key = change.getString("key");
            TableVersion version = TableVersion.parse(change.getString("version"));
            if (offsets.merge(key, version.offset(), Math::max) > version.offset()) {
                errors.add("version of " + key + " decreased to " + version);
            }
            if (--permits < 0 || !isSelected.test(key)) {
                errors.add(key + " was not requested");
            }
            unlisted.remove(key);
            if (change.containsKey("removed")) {
                view.remove(key);
            } else {
                view.put(key, version);
            }
        }

        @Override
        public void onWatching() {}

        @Override
        public @Nullable Channel channel() {
            return null;
        }

        @Override
        public boolean isFull() {
            wasPolled = true;
            return isFull;
        }

        @Override
        public Future<Void> awaitQuota() {
            return Future.succeededFuture();
        }

        @Override
        public void onFailure(Throwable cause) {
            errors.add(cause.toString());
        }
    }
}
