/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.current;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.api.TableConfiguration;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that operation costs (logged bytes, calls and clock reads) do not grow with the size of the state. */
class StreamsScalabilityTest {
    private static final int MANY = 1_000;

    /** Measures partition activity since the last reading. */
    private static final class Meter {
        private final StreamsHarness rig;
        private int bytes;
        private int calls;
        private int clockReads;

        Meter(StreamsHarness rig) {
            this.rig = rig;
            read();
        }

        /** Returns the number of logged bytes, calls and clock reads. */
        List<Integer> read() {
            int calledNow = rig.segmentCalls.size() + rig.streamCalls.size();
            List<Integer> since = List.of(rig.loggedBytes() - bytes, calledNow - calls, rig.clockReads - clockReads);
            bytes = rig.loggedBytes();
            calls = calledNow;
            clockReads = rig.clockReads;
            return since;
        }
    }

    private static UUID open(StreamsHarness rig) {
        return ((TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 600_000))).transaction();
    }

    /** Measures creating, pinging, querying, committing and aborting a transaction, and one tick. */
    private static List<List<Integer>> costs(StreamsHarness rig) {
        List<List<Integer>> costs = new ArrayList<>();
        Meter meter = new Meter(rig);
        UUID one = open(rig);
        costs.add(meter.read());
        rig.execute(new StreamCommand.PingTransaction(S, one, 600_000));
        costs.add(meter.read());
        rig.execute(new StreamCommand.GetTransactionState(S, one));
        costs.add(meter.read());
        rig.execute(new StreamCommand.CommitTransaction(S, one, "", Long.MIN_VALUE));
        rig.runUntilIdle();
        assertThat(rig.execute(new StreamCommand.GetTransactionState(S, one))).isEqualTo(TransactionState.COMMITTED);
        costs.add(meter.read());
        UUID other = open(rig);
        meter.read();
        rig.execute(new StreamCommand.AbortTransaction(S, other));
        rig.runUntilIdle();
        assertThat(rig.execute(new StreamCommand.GetTransactionState(S, other))).isEqualTo(TransactionState.ABORTED);
        costs.add(meter.read());
        // Exclude the first tick, which may have pending work.
        rig.tick();
        meter.read();
        rig.tick();
        costs.add(meter.read());
        return costs;
    }

    @Test
    void keepsCostsConstantWithManyOpenTransactions() {
        StreamsHarness rig = withStream(2);
        rig.store.writeListener = ignored -> {};
        rig.advanceTime(1_000);
        open(rig);
        List<List<Integer>> baseline = costs(rig);
        for (int i = 0; i < MANY; i++) {
            open(rig);
        }
        assertThat(costs(rig)).isEqualTo(baseline);
    }

    @Test
    void keepsTickCostConstantWithManyStreams() {
        StreamsHarness rig = withStream(1);
        rig.advanceTime(1_000);
        Meter meter = new Meter(rig);
        rig.tick();
        List<Integer> baseline = meter.read();
        for (int i = 0; i < MANY; i++) {
            rig.execute(createStream(new StreamName("s", "b" + i), 1));
        }
        rig.runUntilIdle();
        meter.read();
        rig.tick();
        assertThat(meter.read()).isEqualTo(baseline);
    }

    /** Expiry scans from the oldest outcome and stops as early as possible. */
    @Test
    void expiresOutcomesOldestFirst() {
        long unlimited = Long.MAX_VALUE;
        TransactionOutcomeCache completed = new TransactionOutcomeCache();
        for (int i = 0; i < MANY; i++) {
            StreamName stream = new StreamName("s", "stream" + i % 10);
            completed.put(new Row.CompletedRow(stream, new UUID(0, i), i % 2 == 0, i));
        }
        assertThat(completed.expired(3, unlimited, 10))
                .extracting(Row.CompletedRow::atMillis)
                .containsExactly(0L, 1L, 2L);
        assertThat(completed.expired(500, unlimited, 4))
                .extracting(Row.CompletedRow::atMillis)
                .containsExactly(0L, 1L, 2L, 3L);
        completed.expired(500, unlimited, MANY).forEach(completed::remove);
        StreamName zero = new StreamName("s", "stream0");
        assertThat(completed.find(zero, new UUID(0, 490))).isNull();
        assertThat(completed.find(zero, new UUID(0, 500))).isNotNull();
        assertThat(completed.latest(zero, 2).keySet()).containsExactlyInAnyOrder(new UUID(0, 990), new UUID(0, 980));
        completed.expired(MANY, unlimited, MANY).forEach(completed::remove);
        List<Row> left = new ArrayList<>();
        completed.forEachRow(left::add);
        assertThat(left).isEmpty();
    }

    private static void put(StreamsHarness rig, Row row) {
        ByteBuf body = Unpooled.buffer();
        RowCodec.record(RowCodec.PUT, row).write(body);
        rig.machine.apply(RowCodec.PUT, body, 1, 0);
    }

    /** The state stays bounded for any number of deleted streams, and segment names are still never reused. */
    @Test
    @Tag("long")
    void limitsRetiredStreamNames() {
        StreamsHarness rig = withStream(1);
        for (int i = 0; i < RetiredSegmentNumbers.MAX_NAMES; i++) {
            put(rig, new Row.RetiredRow(new StreamName("s", "gone" + i), i == 1 ? 7 : 3));
        }
        rig.snapshot();
        rig.execute(new StreamCommand.GetHead(S.mark()));
        // Deleting the stream also deletes its mark stream, so two names are evicted.
        // The first could have been an earlier stream of this name, so this name keeps at least its number.
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        assertThat(rig.rows(Row.RetiredRow.class))
                .hasSize(1 + RetiredSegmentNumbers.MAX_NAMES)
                .startsWith(new Row.RetiredRow(RetiredSegmentNumbers.EVICTED, 7))
                .endsWith(new Row.RetiredRow(S, 3));
        assertThat(firstSegments(rig, "gone0", "gone2", "a", "new")).containsExactly("7@0", "3@0", "3@0", "7@0");
        rig.crash();
        assertThat(firstSegments(rig, "gone1", "gone3", "newer")).containsExactly("7@0", "3@0", "7@0");
        rig.snapshot();
        rig.crash();
        assertThat(firstSegments(rig, "gone4", "newest")).containsExactly("3@0", "7@0");
    }

    @Test
    void erasesRetiredNamesWithoutReusingOrRaisingNumbers() {
        StreamsHarness rig = withStream(1);
        // These two names have the same hash.
        put(rig, new Row.RetiredRow(new StreamName("s", "Aa"), 9));
        put(rig, new Row.RetiredRow(new StreamName("s", "BB"), 5));
        put(rig, new Row.RetiredTableRow("s", "table", 4));
        for (int i = 0; i < 1_500; i++) {
            put(rig, new Row.RetiredRow(new StreamName("s", "gone" + i), 3));
        }
        rig.snapshot();
        rig.execute(new InternalCommand.EraseDeletedNames());
        rig.crash();
        assertThat(rig.rows(Row.RetiredRow.class))
                .allMatch(row -> row.name().scope().isEmpty());
        assertThat(firstSegments(rig, "Aa", "gone0", "new")).containsExactly("9@0", "3@0", "0@0");
        rig.snapshot();
        rig.crash();
        assertThat(firstSegments(rig, "BB", "gone1499")).containsExactly("9@0", "3@0");
        assertThat(firstTableSegment(rig, "table")).isEqualTo(4);
    }

    @Test
    void keepsRetiredNumberWhenSmallHeapEvictsItsBucket() {
        RetiredSegmentNumbers retired = new RetiredSegmentNumbers();
        StreamName bucket = RetiredSegmentNumbers.bucketOf(S);
        retired.put(bucket, 7);
        retired.put(new StreamName("s", "other"), 1);
        assertThat(retired.evictionCandidate(2 * RetiredSegmentNumbers.QUOTA_BYTES_PER_NAME))
                .isNull();
        assertThat(retired.evictionCandidate(RetiredSegmentNumbers.QUOTA_BYTES_PER_NAME))
                .isEqualTo(bucket);
        retired.evict(bucket);
        assertThat(retired.next(S)).isEqualTo(7);
    }

    private static List<String> firstSegments(StreamsHarness rig, String... streams) {
        List<String> segments = new ArrayList<>();
        for (String stream : streams) {
            StreamName name = new StreamName("s", stream);
            rig.execute(createStream(name, 1));
            segments.addAll(current(rig, name));
        }
        return segments;
    }

    @Test
    @Tag("long")
    void limitsRetiredTableNames() {
        StreamsHarness rig = withStream(1);
        for (int i = 0; i < RetiredSegmentNumbers.MAX_NAMES; i++) {
            put(rig, new Row.RetiredTableRow("s", "gone" + i, 7));
        }
        rig.snapshot();
        assertThat(firstTableSegment(rig, "a")).isEqualTo(0);
        rig.execute(new StreamCommand.DeleteTable("s", "a"));
        assertThat(rig.rows(Row.RetiredTableRow.class))
                .hasSize(1 + RetiredSegmentNumbers.MAX_NAMES)
                .startsWith(new Row.RetiredTableRow("", "", 7));
        rig.crash();
        assertThat(firstTableSegment(rig, "gone0")).isEqualTo(7);
        assertThat(firstTableSegment(rig, "a")).isEqualTo(1);
    }

    private static long firstTableSegment(StreamsHarness rig, String table) {
        rig.execute(new StreamCommand.CreateTable("s", table, new TableConfiguration(1, 4, 0, 0)));
        StreamReply segments = rig.execute(new StreamCommand.GetTableSegments("s", table));
        return ((StreamReply.Segments) segments).segments().get(0).id();
    }

    /** A stream that holds more than half of all outcomes evicts its own. */
    @Test
    void evictsOutcomesOfBusyStreamFirst() {
        StreamName busy = new StreamName("s", "busy");
        StreamName quiet = new StreamName("s", "calm");
        TransactionOutcomeCache completed = new TransactionOutcomeCache();
        completed.put(new Row.CompletedRow(quiet, new UUID(0, 0), true, 0));
        for (int i = 1; i < 10; i++) {
            completed.put(new Row.CompletedRow(busy, new UUID(0, i), true, i));
        }
        assertThat(completed.evictionCandidate(busy, Long.MAX_VALUE)).isNull();
        assertThat(completed.evictionCandidate(busy, 9 * TransactionOutcomeCache.BYTES_PER_OUTCOME))
                .extracting(Row.CompletedRow::atMillis)
                .isEqualTo(1L);
        assertThat(completed.evictionCandidate(quiet, 9 * TransactionOutcomeCache.BYTES_PER_OUTCOME))
                .extracting(Row.CompletedRow::atMillis)
                .isEqualTo(0L);
    }

    private static void commit(StreamsHarness rig, UUID transaction) {
        rig.execute(new StreamCommand.CommitTransaction(S, transaction, "", Long.MIN_VALUE));
        rig.runUntilIdle();
        rig.tickAfter(1_000);
    }

    /** A job restored from an old savepoint recommits its transactions and must find them committed. */
    @Test
    void retainsOutcomesOfBusyStream() {
        StreamsHarness rig = withStream(1);
        for (int i = 0; i < 100_000; i++) {
            put(rig, new Row.CompletedRow(S, new UUID(1, i), true, rig.now));
        }
        commit(rig, open(rig));
        assertThat(rig.execute(new StreamCommand.GetTransactionState(S, new UUID(1, 0))))
                .isEqualTo(TransactionState.COMMITTED);
    }

    /**
     * The limit applies to any number of streams, even if a previous owner with a larger heap retained more outcomes.
     */
    @Test
    void limitsOutcomesAcrossStreams() {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withHeapBytes(1 << 20));
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(createStream(S, 1));
        int maxOutcomes =
                (int) (TransactionCoordinator.MIN_COMPLETED_BYTES / TransactionOutcomeCache.BYTES_PER_OUTCOME);
        for (int i = 0; i < maxOutcomes; i++) {
            StreamName stream = new StreamName("s", "gone" + i % 100);
            put(rig, new Row.CompletedRow(stream, new UUID(1, i), true, rig.now));
        }
        UUID newest = open(rig);
        commit(rig, newest);
        rig.tick();
        // The per-stream overhead equals two outcomes.
        assertThat(rig.rows(Row.CompletedRow.class))
                .hasSize(maxOutcomes - 2 * 101)
                .extracting(Row.CompletedRow::id)
                .startsWith(new UUID(1, 203))
                .endsWith(newest);
    }
}
