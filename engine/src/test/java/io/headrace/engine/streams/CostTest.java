/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.Commands.S;
import static io.headrace.engine.streams.Commands.createStream;
import static io.headrace.engine.streams.Commands.current;
import static io.headrace.engine.streams.Commands.withStream;
import static org.assertj.core.api.Assertions.assertThat;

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
import org.junit.jupiter.api.Test;

/** Verifies that operation costs (logged bytes, calls and clock reads) do not grow with the size of the state. */
class CostTest {
    private static final int MANY = 1_000;

    /** Measures partition activity since the last reading. */
    private static final class Meter {
        private final Rig rig;
        private int bytes;
        private int calls;
        private int asked;

        Meter(Rig rig) {
            this.rig = rig;
            read();
        }

        /** Returns the number of logged bytes, calls and clock reads. */
        List<Integer> read() {
            int calledNow = rig.segmentCalls.size() + rig.streamCalls.size();
            List<Integer> since = List.of(rig.loggedBytes() - bytes, calledNow - calls, rig.asked - asked);
            bytes = rig.loggedBytes();
            calls = calledNow;
            asked = rig.asked;
            return since;
        }
    }

    private static UUID open(Rig rig) {
        return ((TransactionCreated) rig.ask(new StreamCommand.CreateTransaction(S, 600_000))).transaction();
    }

    /** Measures creating, pinging, querying, committing and aborting a transaction, and one tick. */
    private static List<List<Integer>> costs(Rig rig) {
        List<List<Integer>> costs = new ArrayList<>();
        Meter meter = new Meter(rig);
        UUID one = open(rig);
        costs.add(meter.read());
        rig.ask(new StreamCommand.PingTransaction(S, one, 600_000));
        costs.add(meter.read());
        rig.ask(new StreamCommand.GetTransactionState(S, one));
        costs.add(meter.read());
        rig.ask(new StreamCommand.CommitTransaction(S, one, "", Long.MIN_VALUE));
        rig.settle();
        assertThat(rig.ask(new StreamCommand.GetTransactionState(S, one))).isEqualTo(TransactionState.COMMITTED);
        costs.add(meter.read());
        UUID other = open(rig);
        meter.read();
        rig.ask(new StreamCommand.AbortTransaction(S, other));
        rig.settle();
        assertThat(rig.ask(new StreamCommand.GetTransactionState(S, other))).isEqualTo(TransactionState.ABORTED);
        costs.add(meter.read());
        // Exclude the first tick, which may have pending work.
        rig.tick();
        meter.read();
        rig.tick();
        costs.add(meter.read());
        return costs;
    }

    @Test
    void aThousandOpenTransactionsMakeNothingDearer() {
        Rig rig = withStream(2);
        open(rig);
        List<List<Integer>> alone = costs(rig);
        for (int i = 0; i < MANY; i++) {
            open(rig);
        }
        assertThat(costs(rig)).isEqualTo(alone);
    }

    @Test
    void thousandsOfStreamsMakeATickNoDearer() {
        Rig rig = withStream(1);
        rig.tick();
        Meter meter = new Meter(rig);
        rig.tick();
        List<Integer> alone = meter.read();
        for (int i = 0; i < MANY; i++) {
            rig.ask(createStream(new StreamName("s", "b" + i), 1));
        }
        rig.settle();
        meter.read();
        rig.tick();
        assertThat(meter.read()).isEqualTo(alone);
    }

    /** Expiry scans from the oldest outcome and stops as early as possible. */
    @Test
    void outcomesAreForgottenOneByOne() {
        long enough = Long.MAX_VALUE;
        Completed completed = new Completed();
        for (int i = 0; i < MANY; i++) {
            StreamName stream = new StreamName("s", "stream" + i % 10);
            completed.put(new Row.CompletedRow(stream, new UUID(0, i), i % 2 == 0, i));
        }
        assertThat(completed.expired(3, enough, 10))
                .extracting(Row.CompletedRow::atMillis)
                .containsExactly(0L, 1L, 2L);
        assertThat(completed.expired(500, enough, 4))
                .extracting(Row.CompletedRow::atMillis)
                .containsExactly(0L, 1L, 2L, 3L);
        completed.expired(500, enough, MANY).forEach(completed::remove);
        StreamName zero = new StreamName("s", "stream0");
        assertThat(completed.find(zero, new UUID(0, 490))).isNull();
        assertThat(completed.find(zero, new UUID(0, 500))).isNotNull();
        assertThat(completed.latest(zero, 2).keySet()).containsExactlyInAnyOrder(new UUID(0, 990), new UUID(0, 980));
        completed.expired(MANY, enough, MANY).forEach(completed::remove);
        List<Row> left = new ArrayList<>();
        completed.forEachRow(left::add);
        assertThat(left).isEmpty();
    }

    private static void put(Rig rig, Row row) {
        ByteBuf body = Unpooled.buffer();
        RowCodec.record(RowCodec.PUT, row).write(body);
        rig.machine.apply(RowCodec.PUT, body, 1, 0);
    }

    /** The state stays bounded for any number of deleted streams, and segment names are still never reused. */
    @Test
    void numbersOfFormerStreamsAreBounded() {
        Rig rig = withStream(1);
        for (int i = 0; i < RetiredNumbers.MAX_NAMES; i++) {
            put(rig, new Row.RetiredRow(new StreamName("s", "gone" + i), i == 1 ? 7 : 3));
        }
        rig.snapshot();
        // Deleting the stream also deletes its mark stream, so two names are evicted.
        rig.ask(new StreamCommand.SealStream(S));
        rig.ask(new StreamCommand.DeleteStream(S));
        assertThat(rig.rows(Row.RetiredRow.class))
                .hasSize(1 + RetiredNumbers.MAX_NAMES)
                .startsWith(new Row.RetiredRow(RetiredNumbers.FORGOTTEN, 7))
                .endsWith(new Row.RetiredRow(S, 1));
        assertThat(firstSegments(rig, "gone0", "gone2", "a", "new")).containsExactly("7@0", "3@0", "1@0", "7@0");
        rig.crash();
        assertThat(firstSegments(rig, "gone1", "gone3", "newer")).containsExactly("7@0", "3@0", "7@0");
        rig.snapshot();
        rig.crash();
        assertThat(firstSegments(rig, "gone4", "newest")).containsExactly("3@0", "7@0");
    }

    private static List<String> firstSegments(Rig rig, String... streams) {
        List<String> segments = new ArrayList<>();
        for (String stream : streams) {
            StreamName name = new StreamName("s", stream);
            rig.ask(createStream(name, 1));
            segments.addAll(current(rig, name));
        }
        return segments;
    }

    @Test
    void numbersOfFormerTablesAreBounded() {
        Rig rig = withStream(1);
        for (int i = 0; i < RetiredNumbers.MAX_NAMES; i++) {
            put(rig, new Row.RetiredTableRow("s", "gone" + i, 7));
        }
        rig.snapshot();
        assertThat(firstTableSegment(rig, "a")).isEqualTo(0);
        rig.ask(new StreamCommand.DeleteTable("s", "a"));
        assertThat(rig.rows(Row.RetiredTableRow.class))
                .hasSize(1 + RetiredNumbers.MAX_NAMES)
                .startsWith(new Row.RetiredTableRow("", "", 7));
        rig.crash();
        assertThat(firstTableSegment(rig, "gone0")).isEqualTo(7);
        assertThat(firstTableSegment(rig, "a")).isEqualTo(1);
    }

    private static long firstTableSegment(Rig rig, String table) {
        rig.ask(new StreamCommand.CreateTable("s", table, new TableConfiguration(1, 4, 0, 0)));
        StreamReply segments = rig.ask(new StreamCommand.GetTableSegments("s", table));
        return ((StreamReply.Segments) segments).segments().get(0).id();
    }

    /** A stream that holds more than half of all outcomes evicts its own. */
    @Test
    void aBusyStreamDisplacesNoOutcomesOfOthers() {
        StreamName busy = new StreamName("s", "busy");
        StreamName calm = new StreamName("s", "calm");
        Completed completed = new Completed();
        completed.put(new Row.CompletedRow(calm, new UUID(0, 0), true, 0));
        for (int i = 1; i < 10; i++) {
            completed.put(new Row.CompletedRow(busy, new UUID(0, i), true, i));
        }
        assertThat(completed.surplus(busy, Long.MAX_VALUE)).isNull();
        assertThat(completed.surplus(busy, 9 * Completed.BYTES_PER_OUTCOME))
                .extracting(Row.CompletedRow::atMillis)
                .isEqualTo(1L);
        assertThat(completed.surplus(calm, 9 * Completed.BYTES_PER_OUTCOME))
                .extracting(Row.CompletedRow::atMillis)
                .isEqualTo(0L);
    }

    private static void commit(Rig rig, UUID transaction) {
        rig.ask(new StreamCommand.CommitTransaction(S, transaction, "", Long.MIN_VALUE));
        rig.settle();
        rig.tickAfter(1_000);
    }

    /** A job restored from an old savepoint recommits its transactions and must find them committed. */
    @Test
    void outcomesOfABusyStreamAreRemembered() {
        Rig rig = withStream(1);
        for (int i = 0; i < 100_000; i++) {
            put(rig, new Row.CompletedRow(S, new UUID(1, i), true, rig.now));
        }
        commit(rig, open(rig));
        assertThat(rig.ask(new StreamCommand.GetTransactionState(S, new UUID(1, 0))))
                .isEqualTo(TransactionState.COMMITTED);
    }

    /**
     * The limit applies to any number of streams, even if a previous owner with a larger heap retained more outcomes.
     */
    @Test
    void outcomesOfAllStreamsAreBounded() {
        Rig rig = new Rig(0, StreamsOptions.of(0, 1).withHeapBytes(1 << 20));
        rig.ask(new StreamCommand.CreateScope("s"));
        rig.ask(createStream(S, 1));
        int most = (int) (Transactions.MIN_COMPLETED_BYTES / Completed.BYTES_PER_OUTCOME);
        for (int i = 0; i < most; i++) {
            StreamName stream = new StreamName("s", "gone" + i % 100);
            put(rig, new Row.CompletedRow(stream, new UUID(1, i), true, rig.now));
        }
        UUID newest = open(rig);
        commit(rig, newest);
        rig.tick();
        // The per-stream overhead equals two outcomes.
        assertThat(rig.rows(Row.CompletedRow.class))
                .hasSize(most - 2 * 101)
                .extracting(Row.CompletedRow::id)
                .startsWith(new UUID(1, 203))
                .endsWith(newest);
    }
}
