/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Accepted;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.OpenTransaction;
import io.headrace.engine.streams.api.StreamReply.OpenTransactions;
import io.headrace.engine.streams.api.StreamReply.PingStatus;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamReply.TransactionStatus;
import io.headrace.engine.streams.api.StreamReply.TransactionsAborted;
import io.headrace.engine.streams.api.StreamReply.TransactionsCommitted;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PreparedTransactionManagerTest {
    private static final TransactionsCommitted YES = new TransactionsCommitted(true);
    private static final TransactionsCommitted NO = new TransactionsCommitted(false);
    private static final long YEAR = PreparedTransactionManager.ATTEMPT_RETENTION_MILLIS;

    private final StreamsHarness rig = withStream(1);

    private UUID begin(String event) {
        TransactionCreated created = (TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 60_000));
        UUID id = created.transaction();
        rig.store.append(SegmentName.transactionSegment(segment(0, 0), id), event);
        return id;
    }

    private StreamReply prepare(UUID id, String owner, long number) {
        return rig.execute(new StreamCommand.PrepareTransaction(
                S, id, new Preparation(owner, number), "w" + number, 100 + number));
    }

    private UUID prepared(String event, String owner, long number) {
        UUID id = begin(event);
        assertThat(prepare(id, owner, number)).isEqualTo(Accepted.INSTANCE);
        return id;
    }

    private StreamReply commit(String owner, long number, UUID... ids) {
        StreamReply reply =
                rig.execute(new StreamCommand.CommitTransactions(S, List.of(ids), new Preparation(owner, number)));
        rig.runUntilIdle();
        return reply;
    }

    private StreamReply state(UUID id) {
        return rig.execute(new StreamCommand.GetTransactionState(S, id));
    }

    private List<String> events() {
        return rig.store.events(segment(0, 0));
    }

    private static void assertRejected(StreamReply reply, Code code, String... fragments) {
        assertThat(reply).isInstanceOfSatisfying(Failed.class, failed -> {
            assertThat(failed.code()).isEqualTo(code);
            assertThat(failed.message()).contains(fragments);
        });
    }

    @Test
    void commitsTogetherAfterLongDelay() {
        UUID one = prepared("one", "job", 1);
        UUID two = prepared("two", "job", 1);
        UUID other = prepared("other", "job", 2);
        assertThat(prepare(one, "job", 1)).isEqualTo(Accepted.INSTANCE);
        assertThat(rig.execute(new StreamCommand.PingTransaction(S, one, 10_000)))
                .isEqualTo(PingStatus.OK);
        rig.now += 10 * YEAR;
        rig.advanceTime(1_000);
        rig.snapshot();
        rig.crash();
        rig.now += 10 * YEAR;
        rig.advanceTime(1_000);
        assertThat(state(one)).isEqualTo(TransactionState.OPEN);
        assertThat(commit("job", 1, two, one)).isEqualTo(YES);
        assertThat(events()).containsExactly("two", "one");
        assertThat(state(other)).isEqualTo(TransactionState.OPEN);
        assertThat(rig.rows(Row.WriterRow.class)).singleElement().satisfies(writer -> {
            assertThat(writer.writer()).isEqualTo("w1");
            assertThat(writer.timestamp()).isEqualTo(101);
            assertThat(writer.position().offsets()).containsExactly(Map.entry(0L, 2L));
        });
    }

    /** A replayed batch uses different transactions. */
    @Test
    void commitsEachNumberOnlyOnce() {
        UUID one = prepared("one", "job", 7);
        assertThat(commit("job", 7, one)).isEqualTo(YES);
        UUID again = prepared("again", "job", 7);
        rig.crash();
        assertThat(commit("job", 7, again)).isEqualTo(NO);
        // Retry after a lost reply.
        assertThat(commit("job", 7, one)).isEqualTo(YES);
        assertThat(commit("job", 6, prepared("earlier", "job", 6))).isEqualTo(YES);
        assertThat(commit("other job", 7, prepared("other", "other job", 7))).isEqualTo(YES);
        assertThat(events()).containsExactly("one", "earlier", "other");
        assertThat(state(again)).isEqualTo(TransactionState.OPEN);
        assertThat(rig.execute(new StreamCommand.AbortTransactions(S, "job"))).isEqualTo(new TransactionsAborted(0));
        rig.runUntilIdle();
        assertThat(state(again)).isEqualTo(TransactionState.ABORTED);
        rig.now += YEAR / 2;
        rig.advanceTime(1_000);
        assertThat(commit("job", 7, one)).isEqualTo(NO);
        assertThat(events()).hasSize(3);
    }

    @Test
    void commitsNumberWithoutTransactions() {
        assertThat(commit("job", 1)).isEqualTo(YES);
        assertThat(commit("job", 1, prepared("late", "job", 1))).isEqualTo(NO);
    }

    @Test
    void commitsAllOrNothing() {
        UUID good = prepared("good", "job", 1);
        UUID aborted = prepared("aborted", "job", 1);
        rig.execute(new StreamCommand.AbortTransaction(S, aborted));
        UUID unknown = new UUID(0, 99);
        UUID open = begin("open");
        UUID others = prepared("others", "other job", 1);
        for (UUID bad : List.of(aborted, unknown, open, others)) {
            assertRejected(commit("job", 1, good, bad), Code.FAILED_PRECONDITION, bad.toString());
        }
        assertThat(events()).isEmpty();
        assertThat(commit("job", 1, good)).isEqualTo(YES);
        assertRejected(
                rig.execute(new StreamCommand.CommitTransactions(
                        new StreamName("s", "none"), List.of(good), new Preparation("job", 1))),
                Code.NOT_FOUND,
                "none");
    }

    /** For example, after a manual commit. */
    @Test
    void skipsAlreadyCommittedTransactions() {
        UUID one = prepared("one", "job", 1);
        UUID two = prepared("two", "job", 1);
        assertThat(rig.execute(new StreamCommand.CommitTransaction(S, one, "", Long.MIN_VALUE)))
                .isEqualTo(TransactionStatus.SUCCESS);
        assertThat(commit("job", 1, one, two)).isEqualTo(YES);
        assertThat(events()).containsExactly("one", "two");
    }

    @Test
    void rejectsInvalidPrepareRequests() {
        UUID one = prepared("one", "job", 1);
        assertRejected(prepare(one, "job", 2), Code.FAILED_PRECONDITION, "commit 1 of owner job");
        assertRejected(prepare(begin("x"), "", 1), Code.INVALID_ARGUMENT, "256");
        assertRejected(prepare(begin("x"), "x".repeat(257), 1), Code.INVALID_ARGUMENT, "256");
        assertRejected(prepare(new UUID(0, 99), "job", 1), Code.FAILED_PRECONDITION, "is unknown");
        commit("job", 1, one);
        assertRejected(prepare(one, "job", 1), Code.FAILED_PRECONDITION, "committed");
    }

    @Test
    void rejectsSealWithPreparedTransactions() {
        UUID one = prepared("one", "job", 1);
        assertRejected(rig.execute(new StreamCommand.SealStream(S)), Code.INVALID_ARGUMENT, one.toString(), "job");
        assertRejected(
                rig.execute(new StreamCommand.DeleteScopeRecursive("s")), Code.INVALID_ARGUMENT, one.toString(), "job");
        commit("job", 1, one);
        assertThat(rig.execute(new StreamCommand.SealStream(S))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(events()).containsExactly("one");
        assertThat(commit("job", 1, one)).isEqualTo(YES);
    }

    @Test
    void listsOpenTransactionsInPages() {
        List<UUID> ids = new ArrayList<>();
        for (int i = 0; i < 501; i++) {
            ids.add(begin("e"));
        }
        prepare(ids.get(0), "job", 3);
        rig.now += 5_000;
        OpenTransactions first = (OpenTransactions) rig.execute(new StreamCommand.ListOpenTransactions(S, 0));
        assertThat(first.count()).isEqualTo(501);
        assertThat(first.transactions()).extracting(OpenTransaction::id).containsExactlyElementsOf(ids.subList(0, 500));
        OpenTransaction prepared = first.transactions().get(0);
        assertThat(prepared.preparation()).isEqualTo(new Preparation("job", 3));
        assertThat(prepared.leaseExpiryMillis()).isZero();
        assertThat(first.nowMillis() - prepared.createdMillis()).isGreaterThanOrEqualTo(5_000);
        assertThat(((OpenTransactions) rig.execute(new StreamCommand.ListOpenTransactions(
                                S, ids.get(499).getLeastSignificantBits())))
                        .transactions())
                .extracting(OpenTransaction::id)
                .containsExactly(ids.get(500));
    }

    @Test
    void abortsTransactionsInBatches() {
        for (int i = 0; i < 200; i++) {
            prepared("e", "job", i);
        }
        UUID other = prepared("e", "other job", 1);
        assertThat(rig.execute(new StreamCommand.AbortTransactions(S, "job"))).isEqualTo(new TransactionsAborted(72));
        assertThat(rig.execute(new StreamCommand.AbortTransactions(S, "job"))).isEqualTo(new TransactionsAborted(0));
        rig.runUntilIdle();
        assertThat(((OpenTransactions) rig.execute(new StreamCommand.ListOpenTransactions(S, 0))).transactions())
                .extracting(OpenTransaction::id)
                .containsExactly(other);
    }

    private void put(Row row) {
        ByteBuf record = Unpooled.buffer();
        RowCodec.record(RowCodec.PUT, row).write(record);
        rig.machine.apply(RowCodec.PUT, record, 1, 0);
    }

    @Test
    void limitsPreparedTransactionsAndAttempts() {
        UUID first = prepared("x", attempt(1), 1);
        for (int i = 1; i < PreparedTransactionManager.MAX_PREPARED; i++) {
            put(Row.TransactionRow.open(S, new UUID(0, 1_000 + i), 0, 0, 0).prepared(new Preparation("job", i), "", 0));
        }
        assertRejected(prepare(begin("x"), "job", 1), Code.RESOURCE_EXHAUSTED, "10000");
        assertThat(rig.execute(new StreamCommand.AbortTransaction(S, first))).isEqualTo(TransactionStatus.SUCCESS);
        UUID waiting = prepared("x", attempt(1), 2);
        for (int i = 1; i <= PreparedTransactionManager.MAX_ATTEMPTS; i++) {
            put(new Row.CommitNumbersRow(S, attempt(i), new TreeMap<>(), rig.now + i));
        }
        int evicted = TransactionCoordinator.TRANSACTIONS_PER_TURN;
        rig.now += PreparedTransactionManager.MAX_ATTEMPTS;
        commit(attempt(20_000), 1);
        assertThat(rig.rows(Row.CommitNumbersRow.class))
                .hasSize(PreparedTransactionManager.MAX_ATTEMPTS + 1 - evicted)
                .extracting(Row.CommitNumbersRow::owner)
                .contains(attempt(20_000), attempt(1), attempt(evicted + 2))
                .doesNotContain(attempt(2), attempt(evicted + 1));
        rig.now += YEAR;
        commit(attempt(20_001), 1);
        assertThat(rig.rows(Row.CommitNumbersRow.class))
                .hasSize(PreparedTransactionManager.MAX_ATTEMPTS + 2 - 2 * evicted);
        assertThat(state(waiting)).isEqualTo(TransactionState.OPEN);
    }

    @Test
    void detectsReplayAfterAnyPauseAndAnyNumberOfOtherOwners() {
        commit("query", 7, prepared("once", "query", 7));
        for (int i = 1; i <= PreparedTransactionManager.MAX_ATTEMPTS; i++) {
            put(new Row.CommitNumbersRow(S, attempt(i), new TreeMap<>(), rig.now + i));
        }
        rig.now += 2 * YEAR;
        commit(attempt(0), 1);
        assertThat(commit("query", 7, prepared("twice", "query", 7))).isEqualTo(NO);
    }

    @Test
    void rejectsRepeatedCommitOfExpiredAttempt() {
        UUID id = prepared("once", attempt(1), 1);
        commit(attempt(1), 1, id);
        rig.now += 2 * YEAR;
        rig.advanceTime(1_000);
        commit(attempt(2), 1);
        assertRejected(commit(attempt(1), 1, id), Code.FAILED_PRECONDITION, "expired");
        assertThat(events()).containsExactly("once");
    }

    @Test
    void keepsNothingForCommitWithoutNumber() {
        UUID id = prepared("once", "job", Preparation.NO_NUMBER);
        assertThat(commit("job", Preparation.NO_NUMBER, id)).isEqualTo(YES);
        assertThat(commit("job", Preparation.NO_NUMBER, id)).isEqualTo(YES);
        assertThat(events()).containsExactly("once");
        assertThat(rig.rows(Row.CommitNumbersRow.class)).isEmpty();
    }

    private static String attempt(int subtask) {
        return "sink." + subtask + ".0123abcd";
    }

    @Test
    void rejectsNumberInForgottenGapInsteadOfReportingDuplicate() {
        UUID late = prepared("late", "job", 1);
        for (long number = 0; number <= 2 * CommittedNumbers.MAX_RANGES; number += 2) {
            commit("job", number, prepared("even", "job", number));
        }
        assertThat(commit("job", 99, prepared("odd", "job", 99))).isEqualTo(YES);

        assertRejected(commit("job", 1, late), Code.FAILED_PRECONDITION, "number 1", "too many gaps");
        assertThat(state(late)).isEqualTo(TransactionState.OPEN);
    }
}
