/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.pravega.client.batch.SegmentIterator;
import io.pravega.client.batch.SegmentRange;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.ReaderGroup;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Tests live migration of Pravega client applications to Headrace. */
@DisplayName("Migration")
class MigrationTest {
    private static final int KEYS = 8;

    /** Offset of the fourth event in a stream of one-character events. */
    private static final long FOURTH_EVENT_OFFSET = 27;

    /** Uses a real Pravega server, which binds all addresses and therefore needs a separate network namespace. */
    @Test
    @Tag("soak")
    @EnabledIfSystemProperty(named = "compat.isolated", matches = "true", disabledReason = "run .ci/soak migration")
    void migratesFromPravega() throws Exception {
        migrate(Server.startReference("move-pravega"), 10);
    }

    @Test
    void migratesFromHeadrace() throws Exception {
        migrate(Server.startHeadrace("move-source"), 2);
    }

    @Test
    @Tag("soak")
    void migratesFromStandaloneToCluster() throws Exception {
        migrate(Server.startHeadrace("move-single"), Server.startLocalCluster("move-cluster"), 3);
    }

    private static void migrate(Server source, int kills) throws Exception {
        migrate(source, Server.startHeadrace("move-target"), kills);
    }

    private static void migrate(Server source, Server target, int kills) throws Exception {
        try (Server from = source;
                Server to = target;
                Client sourceClient = new Client(from);
                Client targetClient = new Client(to, sourceClient.scope())) {
            sourceClient.createStream("committed", 2);
            sourceClient.createStream("shortened", 1);
            sourceClient.write("shortened", "0", "1", "2", "3", "4", "5");
            sourceClient.createGroup("early", "shortened");
            EventStreamReader<String> early = sourceClient.reader("r", "early");
            assertThat(next(early, 3)).containsExactly("0", "1", "2");
            early.close();
            sourceClient.createStream("a", 2);
            KeyWriter writer = new KeyWriter(sourceClient.writer("a"), KEYS);
            KeyOrderVerifier order = new KeyOrderVerifier(KEYS);
            ReaderGroup group = sourceClient.createCheckpointedGroup("g", "a");
            EventStreamReader<String> reader = sourceClient.reader("r1", "g");
            AtomicBoolean running = new AtomicBoolean(true);
            Future<?> writing = sourceClient.runAsync(() -> {
                while (running.get()) {
                    writer.writeRounds(20);
                    writer.flush();
                }
            });
            Future<?> reading = sourceClient.runAsync(() -> order.readWhile(reader, running::get));

            List<String> committed = new ArrayList<>();
            for (int kill = 0; kill < kills; kill++) {
                try (MirrorProcess mirror = new MirrorProcess(from, to, sourceClient.scope())) {
                    if (kill % 2 == 0) {
                        mirror.awaitInitialCopy();
                    }
                    commit(sourceClient, committed);
                    if (kill % 3 == 0) {
                        replaceSegments(sourceClient, "a", kill % 2 + 2);
                        replaceSegments(sourceClient, "committed", kill % 2 + 2);
                    }
                    writer.awaitAcknowledged(writer.acknowledged() + 500, writing);
                }
            }
            sourceClient
                    .streams()
                    .truncateStream(
                            sourceClient.scope(),
                            "shortened",
                            SegmentIds.cut(sourceClient, "shortened", Map.of(0L, FOURTH_EVENT_OFFSET)));
            StreamCut savedCut = requireNonNull(group.getStreamCuts().get(sourceClient.scopedStream("a")));
            running.set(false);
            writing.get(HANG_SECONDS, TimeUnit.SECONDS);
            reading.get(HANG_SECONDS, TimeUnit.SECONDS);
            reader.close();
            Map<Long, String> eventsAfterCut = firstEvents(sourceClient, savedCut);
            assertThat(MirrorProcess.run("release", from, to, sourceClient.scope()))
                    .contains("now accepts writes");

            KeyWriter next = new KeyWriter(targetClient.writer("a"), KEYS);
            System.arraycopy(writer.written, 0, next.written, 0, KEYS);
            next.writeRounds(100);
            next.flush();
            long written = writer.acknowledged() + next.acknowledged();
            order.read(targetClient.reader("r2", "g"), written);
            order.assertComplete(next);
            assertContains(targetClient, "a", next, written);
            assertThat(firstEvents(targetClient, savedCut)).containsAllEntriesOf(eventsAfterCut);
            commit(targetClient, committed);
            targetClient.createCheckpointedGroup("transactions", "committed");
            assertThat(next(targetClient.reader("t", "transactions"), committed.size()))
                    .isEqualTo(committed);
            assertThat(next(targetClient.reader("r", "early"), 3)).containsExactly("3", "4", "5");
            assertThat(targetClient.readAll(3, "shortened")).containsExactly("3", "4", "5");
        }
    }

    @Test
    void releasesTargetAfterSourceIsLost() throws Exception {
        try (HeadraceProcess from = Server.startHeadrace("lost-source");
                HeadraceProcess to = Server.startHeadrace("lost-target");
                Client targetClient = new Client(to)) {
            int[] written;
            try (Client sourceClient = new Client(from, targetClient.scope())) {
                sourceClient.createStream("a", 2);
                KeyWriter writer = new KeyWriter(sourceClient.writer("a"), KEYS);
                writer.writeRounds(100);
                writer.flush();
                try (MirrorProcess mirror = new MirrorProcess(from, to, targetClient.scope())) {
                    mirror.awaitInitialCopy();
                    writer.writeRounds(100);
                    writer.flush();
                }
                written = writer.written;
            }
            from.kill();
            assertThat(MirrorProcess.run("release --source-lost", from, to, targetClient.scope()))
                    .contains("now accepts writes");
            EventStreamWriter<String> last = targetClient.writer("a");
            for (int key = 0; key < KEYS; key++) {
                last.writeEvent("key-" + key, "end").join();
            }
            targetClient.createCheckpointedGroup("g", "a");
            KeyOrderVerifier order = new KeyOrderVerifier(KEYS);
            EventStreamReader<String> reader = targetClient.reader("r", "g");
            for (int ends = 0; ends < KEYS; ) {
                String event = next(reader);
                if (event.equals("end")) {
                    ends++;
                } else {
                    order.add(event);
                }
            }
            for (int key = 0; key < KEYS; key++) {
                assertThat(order.count(key)).isBetween(100, written[key]);
            }
        }
    }

    /** Asserts that the stream contains every event exactly once and in order. */
    private static void assertContains(Client client, String stream, KeyWriter writer, long count) {
        KeyOrderVerifier all = new KeyOrderVerifier(KEYS);
        client.createCheckpointedGroup("all", stream);
        all.read(client.reader("r", "all"), count);
        all.assertComplete(writer);
    }

    private static void commit(Client client, List<String> committed) throws Exception {
        TransactionalEventStreamWriter<String> writer = client.transactions("committed");
        Transaction<String> transaction = writer.beginTxn();
        for (int i = 0; i < 3; i++) {
            String event = "event-" + committed.size();
            transaction.writeEvent("k", event);
            committed.add(event);
        }
        transaction.commit();
        eventually("the commit", transaction::checkStatus, Transaction.Status.COMMITTED::equals);
    }

    private static void replaceSegments(Client client, String stream, int count) {
        double[] bounds = new double[count + 1];
        for (int i = 0; i <= count; i++) {
            bounds[i] = (double) i / count;
        }
        assertThat(SegmentIds.scale(client, stream, List.copyOf(SegmentIds.current(client, stream)), bounds))
                .isTrue();
    }

    /** Returns the first event after the stream cut in each segment that has one. */
    private static Map<Long, String> firstEvents(Client client, StreamCut cut) {
        Map<Long, String> events = new TreeMap<>();
        var batches = client.batches();
        List<SegmentRange> ranges = new ArrayList<>();
        batches.getSegments(client.scopedStream("a"), cut, StreamCut.UNBOUNDED)
                .getIterator()
                .forEachRemaining(ranges::add);
        for (SegmentRange range : ranges) {
            try (SegmentIterator<String> segment = batches.readSegment(range, Client.STRINGS)) {
                if (segment.hasNext()) {
                    events.put(range.getSegmentId(), segment.next());
                }
            }
        }
        return events;
    }
}
