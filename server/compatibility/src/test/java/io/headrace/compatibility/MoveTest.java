/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Tests live migration of Pravega client applications to Headrace. */
@DisplayName("Migration")
class MoveTest {
    private static final int KEYS = 8;

    /** Offset of the fourth event in a stream of one-character events. */
    private static final long FOURTH = 27;

    /** Uses a real Pravega server, which needs a separate network namespace. See the {@code move} profile. */
    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    @EnabledIfSystemProperty(named = "compat.move", matches = "true")
    void fromPravega() throws Exception {
        move(Server.startReference("move-pravega"), 10);
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void fromAnotherHeadrace() throws Exception {
        move(Server.startHeadrace("move-source"), 2);
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    @EnabledIfSystemProperty(named = "compat.move", matches = "true")
    void fromASingleServerToACluster() throws Exception {
        move(Server.startHeadrace("move-single"), Server.startLocalCluster("move-cluster"), 3);
    }

    private static void move(Server source, int kills) throws Exception {
        move(source, Server.startHeadrace("move-target"), kills);
    }

    private static void move(Server source, Server target, int kills) throws Exception {
        try (Server from = source;
                Server to = target;
                Client before = new Client(from);
                Client after = new Client(to, before.scope())) {
            before.stream("committed", 2);
            before.stream("shortened", 1);
            before.write("shortened", "0", "1", "2", "3", "4", "5");
            before.group("early", "shortened");
            EventStreamReader<String> early = before.reader("r", "early");
            assertThat(next(early, 3)).containsExactly("0", "1", "2");
            early.close();
            before.stream("a", 2);
            KeyWriter writer = new KeyWriter(before.writer("a"), KEYS);
            KeyOrder order = new KeyOrder(KEYS);
            ReaderGroup group = before.checkpointedGroup("g", "a");
            EventStreamReader<String> reader = before.reader("r1", "g");
            AtomicBoolean goesOn = new AtomicBoolean(true);
            Future<?> writing = before.inBackground(() -> {
                while (goesOn.get()) {
                    writer.writeRounds(20);
                    writer.flush();
                }
            });
            Future<?> reading = before.inBackground(() -> order.readWhile(reader, goesOn::get));

            List<String> committed = new ArrayList<>();
            for (int kill = 0; kill < kills; kill++) {
                try (MirrorProcess mirror = new MirrorProcess(from, to, before.scope())) {
                    if (kill % 2 == 0) {
                        mirror.awaitAll();
                    }
                    commit(before, committed);
                    if (kill % 3 == 0) {
                        replaceSegments(before, "a", kill % 2 + 2);
                        replaceSegments(before, "committed", kill % 2 + 2);
                    }
                    writer.awaitAcknowledged(writer.acknowledged() + 500, writing);
                }
            }
            before.streams()
                    .truncateStream(
                            before.scope(), "shortened", SegmentIds.cut(before, "shortened", Map.of(0L, FOURTH)));
            StreamCut stored = requireNonNull(group.getStreamCuts().get(before.named("a")));
            goesOn.set(false);
            writing.get(1, TimeUnit.MINUTES);
            reading.get(1, TimeUnit.MINUTES);
            reader.close();
            Map<Long, String> behindStored = firstEvents(before, stored);
            assertThat(MirrorProcess.run("release", from, to, before.scope())).contains("takes writers");

            KeyWriter next = new KeyWriter(after.writer("a"), KEYS);
            System.arraycopy(writer.written, 0, next.written, 0, KEYS);
            next.writeRounds(100);
            next.flush();
            long written = writer.acknowledged() + next.acknowledged();
            order.read(after.reader("r2", "g"), written);
            order.assertComplete(next);
            assertContains(after, "a", next, written);
            assertThat(firstEvents(after, stored)).containsAllEntriesOf(behindStored);
            commit(after, committed);
            after.checkpointedGroup("transactions", "committed");
            assertThat(next(after.reader("t", "transactions"), committed.size()))
                    .isEqualTo(committed);
            assertThat(next(after.reader("r", "early"), 3)).containsExactly("3", "4", "5");
            assertThat(after.readAll(3, "shortened")).containsExactly("3", "4", "5");
        }
    }

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void fromAServerThatIsLost() throws Exception {
        try (HeadraceProcess from = Server.startHeadrace("lost-source");
                HeadraceProcess to = Server.startHeadrace("lost-target");
                Client after = new Client(to)) {
            int[] written;
            try (Client before = new Client(from, after.scope())) {
                before.stream("a", 2);
                KeyWriter writer = new KeyWriter(before.writer("a"), KEYS);
                writer.writeRounds(100);
                writer.flush();
                try (MirrorProcess mirror = new MirrorProcess(from, to, after.scope())) {
                    mirror.awaitAll();
                    writer.writeRounds(100);
                    writer.flush();
                }
                written = writer.written;
            }
            from.kill();
            assertThat(MirrorProcess.run("release --source-lost", from, to, after.scope()))
                    .contains("takes writers");
            EventStreamWriter<String> last = after.writer("a");
            for (int key = 0; key < KEYS; key++) {
                last.writeEvent("key-" + key, "end").join();
            }
            after.checkpointedGroup("g", "a");
            KeyOrder order = new KeyOrder(KEYS);
            EventStreamReader<String> reader = after.reader("r", "g");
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
        KeyOrder all = new KeyOrder(KEYS);
        client.checkpointedGroup("all", stream);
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
        long deadline = System.nanoTime() + Client.PATIENCE.toNanos();
        while (transaction.checkStatus() != Transaction.Status.COMMITTED) {
            assertThat(System.nanoTime()).isLessThan(deadline);
        }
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
        batches.getSegments(client.named("a"), cut, StreamCut.UNBOUNDED)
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
