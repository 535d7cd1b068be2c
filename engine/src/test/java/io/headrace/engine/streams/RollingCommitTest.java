/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests commits of transactions created before the stream scaled. Each roll replaces all segments of the stream. */
class RollingCommitTest {
    private final StreamsHarness rig = withStream(1);

    private UUID begin() {
        return ((TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 600_000))).transaction();
    }

    /** Begins transactions, then splits the stream. */
    private List<UUID> beginAndScale(int count) {
        List<UUID> ids = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ids.add(begin());
        }
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5, 0.5, 1)));
        rig.runUntilIdle();
        assertThat(epochs()).isEqualTo(2);
        return ids;
    }

    private int epochs() {
        return (int) rig.rows(Row.EpochRow.class).stream()
                .filter(row -> row.name().equals(S))
                .count();
    }

    private void commit(UUID id) {
        rig.execute(new StreamCommand.CommitTransaction(S, id, "", Long.MIN_VALUE));
    }

    private StreamReply state(UUID id) {
        return rig.execute(new StreamCommand.GetTransactionState(S, id));
    }

    /** Advances the clock in small increments. */
    private void advanceTime(long millis) {
        for (long remaining = millis; remaining > 0; remaining -= 10) {
            rig.tickAfter(10);
            rig.runUntilIdle();
        }
    }

    @Test
    void batchesCloselySpacedCommitsIntoOneRoll() {
        List<UUID> ids = beginAndScale(16);
        for (UUID id : ids) {
            commit(id);
            advanceTime(50);
        }
        assertThat(epochs()).isEqualTo(4);
        assertThat(ids).allMatch(id -> state(id) == TransactionState.COMMITTED);
    }

    @Test
    void rollsImmediatelyForLastTransactionOfEpoch() {
        UUID id = beginAndScale(1).get(0);
        begin();
        commit(id);
        rig.runUntilIdle();
        assertThat(state(id)).isEqualTo(TransactionState.COMMITTED);
        assertThat(epochs()).isEqualTo(4);
    }

    /** Another transaction from the same epoch may stay open for days. */
    @Test
    void limitsRollDelayToOneSecond() {
        List<UUID> ids = beginAndScale(3);
        commit(ids.get(0));
        advanceTime(990);
        assertThat(epochs()).isEqualTo(2);
        advanceTime(10);
        assertThat(state(ids.get(0))).isEqualTo(TransactionState.COMMITTED);
        assertThat(epochs()).isEqualTo(4);
        commit(ids.get(1));
        advanceTime(500);
        rig.execute(new StreamCommand.AbortTransaction(S, ids.get(2)));
        rig.runUntilIdle();
        assertThat(state(ids.get(1))).isEqualTo(TransactionState.COMMITTED);
        assertThat(epochs()).isEqualTo(6);
    }

    @Test
    void allowsOtherChangesDuringRollDelay() {
        List<UUID> ids = beginAndScale(2);
        commit(ids.get(0));
        rig.execute(new StreamCommand.Scale(S, Set.of(id(1, 1)), ranges(0, 0.2, 0.2, 0.5)));
        rig.runUntilIdle();
        assertThat(epochs()).isEqualTo(3);
        rig.crash();
        assertThat(rig.execute(new StreamCommand.SealStream(S))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(state(ids.get(0))).isEqualTo(TransactionState.COMMITTED);
        assertThat(state(ids.get(1))).isEqualTo(TransactionState.ABORTED);
    }

    @Test
    void commitsThousandTransactionsInOneRoll() {
        List<UUID> ids = beginAndScale(1_000);
        Preparation checkpoint = new Preparation("job", 1);
        ids.forEach(id -> rig.execute(new StreamCommand.PrepareTransaction(S, id, checkpoint, "", 0)));
        rig.execute(new StreamCommand.CommitTransactions(S, ids, checkpoint));
        rig.runUntilIdle();
        assertThat(ids).allMatch(id -> state(id) == TransactionState.COMMITTED);
        assertThat(epochs()).isEqualTo(4);
    }
}
