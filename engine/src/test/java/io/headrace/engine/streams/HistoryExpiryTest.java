/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** In these tests only the upper half of the key space scales, so segment 0 outlasts every epoch. */
class HistoryExpiryTest {
    private static final long HOUR = 3_600_000;
    private static final long DAY = 24 * HOUR;

    @Test
    void keepsStateFlatWhileStreamScalesEveryDay() {
        StreamsHarness rig = withStream(2);
        StreamReply identity = rig.execute(new StreamCommand.GetStreamConfiguration(S));
        scaleAndTruncate(rig, 40, 11 * HOUR);
        double heap = rig.machine.heapUsage();
        int segments = rig.store.segments.size();

        rig.snapshot();
        rig.crash();
        scaleAndTruncate(rig, 40, 11 * HOUR);

        assertThat(oldestEpoch(rig)).as("31 epochs of 11 hours span 14 days").isEqualTo(80 - 31);
        assertThat(rig.machine.heapUsage()).isEqualTo(heap);
        assertThat(rig.store.segments).hasSize(segments);
        assertThat(rig.execute(new StreamCommand.GetStreamConfiguration(S))).isEqualTo(identity);
    }

    @Test
    void keepsHistoryOfStreamThatStoppedScaling() {
        StreamsHarness rig = withStream(2);
        scale(rig, 40, HOUR);
        rig.tickAfter(365 * DAY);

        truncateAtTail(rig);

        assertThat(oldestEpoch(rig)).isZero();
    }

    @Test
    @Tag("long")
    void givesUpHistoryBeforeCreationIsBlocked() {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withHeapBytes(50_000));
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(StreamsFixtures.createStream(S, 2));

        for (int epoch = 1; epoch <= 100; epoch++) {
            scaleAndTruncate(rig, 1, 1_000);
            assertThat(rig.machine.heapUsage()).isLessThan(0.8);
            assertThat(oldestEpoch(rig)).isLessThanOrEqualTo(Math.max(0, epoch - HistoryExpiry.MIN_EPOCHS));
        }
    }

    @Test
    void keepsEpochOfPreparedTransaction() {
        StreamsHarness rig = withStream(2);
        scale(rig, 2, DAY);
        UUID id = ((StreamReply.TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 10_000)))
                .transaction();
        Preparation preparation = new Preparation("job", 1);
        rig.execute(new StreamCommand.PrepareTransaction(S, id, preparation, "", Long.MIN_VALUE));
        scaleAndTruncate(rig, 30, DAY);
        assertThat(oldestEpoch(rig)).isEqualTo(2);

        assertThat(rig.execute(new StreamCommand.CommitTransactions(S, List.of(id), preparation)))
                .isEqualTo(new StreamReply.TransactionsCommitted(true));
        rig.advanceTime(5_000);
        truncateAtTail(rig);

        assertThat(rig.rows(Row.TransactionRow.class)).isEmpty();
        assertThat(oldestEpoch(rig)).isEqualTo(34 - HistoryExpiry.MIN_EPOCHS);
    }

    @Test
    void servesRequestsThatNameExpiredSegments() {
        StreamsHarness rig = RetentionFixtures.rig(2, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE);
        RetentionFixtures.subscribe(rig, "g", RetentionFixtures.GROUP);
        rig.store.now = rig.now;
        rig.store.append(StreamsFixtures.segment(0, 0), "e");
        rig.advanceTime(2_000);
        scaleAndTruncate(rig, 20, DAY);
        StreamCut expired = cut(0, 0, 1, 0);
        StreamCut head = RetentionFixtures.head(rig);

        assertThat(rig.execute(new StreamCommand.NoteTimestamp(S, "w", 1, expired)))
                .isEqualTo(StreamReply.NoteTimestampStatus.SUCCESS);
        rig.advanceTime(30_000);

        assertThat(rig.rows(Row.MarkRow.class)).hasSize(1);
        assertThat(List.of(
                        new StreamCommand.GetSuccessors(S, 1),
                        new StreamCommand.GetEpochSegments(S, 1),
                        new StreamCommand.GetSegmentsBetween(S, StreamCut.UNBOUNDED, expired)))
                .allMatch(query -> ((Failed) rig.execute(query)).code() == Code.OUT_OF_RANGE);
        assertThat(((Failed) rig.execute(new StreamCommand.GetSuccessors(S, 999))).code())
                .isEqualTo(Code.NOT_FOUND);
        assertThat(rig.execute(new StreamCommand.GetSegmentsBetween(S, expired, head)))
                .isEqualTo(new Segments(current(rig)));
        assertThat(rig.execute(new StreamCommand.GetCutAtTime(S, 1))).isEqualTo(new StreamReply.Cut(head));
        assertThat(((StreamReply.Epochs) rig.execute(new StreamCommand.GetEpochs(S, 0, Long.MAX_VALUE))).epochs())
                .hasSize(HistoryExpiry.MIN_EPOCHS + 1);
        assertThat(rig.execute(new StreamCommand.TruncateStream(S, expired))).isEqualTo(UpdateStreamStatus.FAILURE);
        RetentionFixtures.release(rig, "g", RetentionFixtures.GROUP, head);
    }

    @Test
    @Seeded
    void leavesNoSegmentBehindDespiteCrashesAndLostCalls() {
        Seeds.run(1, 20, seed -> {
            StreamsHarness rig = new StreamsHarness(seed, StreamsOptions.of(0, 1));
            rig.execute(new StreamCommand.CreateScope("s"));
            rig.execute(StreamsFixtures.createStream(S, 2));
            scale(rig, 30, DAY);
            rig.faultRate = 0.05;
            rig.crashChance = 0.01;
            rig.snapshotEvery = 23;

            truncateAtTail(rig);
            rig.execute(new StreamCommand.SealStream(S));
            assertThat(oldestEpoch(rig)).isEqualTo(30 - HistoryExpiry.MIN_EPOCHS);
            rig.execute(new StreamCommand.DeleteStream(S));

            assertThat(rig.store.segments).isEmpty();
        });
    }

    private static void scaleAndTruncate(StreamsHarness rig, int times, long intervalMillis) {
        for (int i = 0; i < times; i++) {
            scale(rig, 1, intervalMillis);
            truncateAtTail(rig);
        }
    }

    private static void scale(StreamsHarness rig, int times, long intervalMillis) {
        for (int i = 0; i < times; i++) {
            long upper = current(rig).get(1).id();
            rig.store.append(SegmentNames.segment(S, upper), "e");
            rig.tickAfter(intervalMillis);
            rig.execute(new StreamCommand.Scale(S, Set.of(upper), ranges(0.5, 1)));
            rig.runUntilIdle();
        }
    }

    private static void truncateAtTail(StreamsHarness rig) {
        List<SegmentRange> current = current(rig);
        StreamCut tail = cut(current.get(0).id(), 0, current.get(1).id(), 0);
        assertThat(rig.execute(new StreamCommand.TruncateStream(S, tail))).isEqualTo(UpdateStreamStatus.SUCCESS);
        rig.runUntilIdle();
    }

    private static List<SegmentRange> current(StreamsHarness rig) {
        return ((Segments) rig.execute(new StreamCommand.GetCurrentSegments(S))).segments();
    }

    private static int oldestEpoch(StreamsHarness rig) {
        Segments oldest = (Segments) rig.execute(new StreamCommand.GetRetainedEpoch(S, 0));
        return EpochGraph.createdIn(oldest.segments().get(1).id());
    }
}
