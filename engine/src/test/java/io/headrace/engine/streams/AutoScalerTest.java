/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.current;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.SegmentLoad;
import io.headrace.engine.streams.api.Decision;
import io.headrace.engine.streams.api.Decision.Cold;
import io.headrace.engine.streams.api.Decision.Merge;
import io.headrace.engine.streams.api.Decision.None;
import io.headrace.engine.streams.api.Decision.Reason;
import io.headrace.engine.streams.api.Decision.Split;
import io.headrace.engine.streams.api.Decision.Warm;
import io.headrace.engine.streams.api.InternalCommand.ReportLoad;
import io.headrace.engine.streams.api.ScaleLimits;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.ScalingVerdict;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Accepted;
import io.headrace.engine.streams.api.StreamReply.Scaling;
import io.headrace.engine.streams.api.StreamReply.SegmentScaling;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests auto-scaling with a target rate of 10 events/s. */
class AutoScalerTest {
    private static final int EVENTS = 2;
    private static final long MINUTE = 60_000;

    private static StreamConfiguration byEvents(int min) {
        return StreamConfiguration.of(new ScalingPolicy(ScalingPolicy.Type.BY_RATE_IN_EVENTS_PER_SEC, 10, 3, min));
    }

    /** Creates a stream with {@code segments} initial segments and a minimum of {@code min}. */
    private static StreamsHarness rig(int segments, int min) {
        StreamsHarness rig = StreamsHarness.withCache(0, StreamsOptions.of(0, 1));
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(new StreamCommand.CreateStream(S, byEvents(segments)));
        if (min != segments) {
            rig.execute(new StreamCommand.UpdateStream(S, byEvents(min)));
        }
        return rig;
    }

    private static SegmentLoad load(StreamsHarness rig, double rate, long ageMillis) {
        return new SegmentLoad(EVENTS, rate, rate, rate, rate, ageMillis, rig.now, false);
    }

    private static SegmentLoad hot(StreamsHarness rig) {
        return load(rig, 25, 11 * MINUTE);
    }

    private static SegmentLoad low(StreamsHarness rig) {
        return load(rig, 1, 30 * MINUTE);
    }

    private static SegmentLoad idle(StreamsHarness rig) {
        return SegmentLoad.idle(EVENTS, 20 * MINUTE, rig.now);
    }

    /** Reports a load and runs the resulting work to completion. */
    private static void report(StreamsHarness rig, long segmentId, SegmentLoad load) {
        assertThat(rig.execute(new ReportLoad(S, segmentId, load))).isEqualTo(Accepted.INSTANCE);
        rig.runUntilIdle();
    }

    private static Scaling scaling(StreamsHarness rig) {
        return (Scaling) rig.execute(new StreamCommand.GetScaling(S));
    }

    private static List<Decision> decisions(StreamsHarness rig) {
        return scaling(rig).verdicts().stream().map(ScalingVerdict::decision).toList();
    }

    private static SegmentScaling segmentScaling(StreamsHarness rig, long segmentId) {
        return scaling(rig).segments().stream()
                .filter(s -> s.segment().id() == segmentId)
                .findFirst()
                .orElseThrow();
    }

    private static Decision latest(StreamsHarness rig, long segmentId) {
        return Objects.requireNonNull(segmentScaling(rig, segmentId).latest()).decision();
    }

    @Test
    void splitsOnlyHotSegment() {
        StreamsHarness rig = rig(3, 1);
        report(rig, 0, load(rig, 9, 60 * MINUTE));
        report(rig, 2, load(rig, 9, 60 * MINUTE));
        report(rig, 1, hot(rig));
        assertThat(current(rig, S)).containsExactly("0@0", "3@1", "4@1", "2@0");
        assertThat(rig.store.get(segment(1, 0)).sealed).isTrue();
        assertThat(rig.store.get(segment(0, 0)).sealed).isFalse();
        assertThat(rig.store.get(segment(3, 1)).targetRate).isEqualTo(10);
        assertThat(rig.store.get(segment(3, 1)).scaleType).isEqualTo(EVENTS);
        ScalingVerdict verdict = scaling(rig).verdicts().get(0);
        assertThat(verdict.decision()).isEqualTo(new Split(1, 2, Reason.HIGH));
        assertThat(verdict.load().longRate()).isEqualTo(25);
        assertThat(verdict.targetRate()).isEqualTo(10);
    }

    @Test
    void mergesAdjacentColdSegments() {
        StreamsHarness rig = rig(4, 1);
        report(rig, 1, low(rig));
        assertThat(segmentScaling(rig, 1).coldUntilMillis()).isEqualTo(rig.now + 10 * MINUTE);
        rig.advanceTime(5 * MINUTE);
        report(rig, 3, idle(rig));
        assertThat(segmentScaling(rig, 3).coldUntilMillis()).isEqualTo(Long.MAX_VALUE);
        assertThat(current(rig, S)).as("cold segments are not adjacent").hasSize(4);
        report(rig, 2, low(rig));
        assertThat(current(rig, S)).containsExactly("0@0", "4@1");
        assertThat(decisions(rig)).last().isEqualTo(new Merge(List.of(1L, 2L, 3L), Reason.LOW));
        report(rig, 0, low(rig));
        assertThat(current(rig, S)).as("the new segment is not cold").containsExactly("0@0", "4@1");
        report(rig, id(4, 1), idle(rig));
        assertThat(current(rig, S)).containsExactly("5@2");
        report(rig, id(5, 2), idle(rig));
        assertThat(current(rig, S)).containsExactly("5@2");
        assertThat(latest(rig, id(5, 2))).isEqualTo(new None(Reason.AT_MINIMUM));
    }

    @Test
    void expiresColdMarker() {
        StreamsHarness rig = rig(2, 1);
        report(rig, 0, low(rig));
        rig.advanceTime(10 * MINUTE);
        report(rig, 1, low(rig));
        assertThat(current(rig, S)).hasSize(2);
        assertThat(segmentScaling(rig, 0).coldUntilMillis()).isZero();
    }

    @Test
    void respectsMinimumSegmentCount() {
        StreamsHarness rig = rig(3, 2);
        report(rig, 0, idle(rig));
        report(rig, 2, idle(rig));
        report(rig, 1, idle(rig));
        assertThat(current(rig, S)).containsExactly("3@1", "2@0");
        report(rig, id(3, 1), idle(rig));
        assertThat(latest(rig, id(3, 1))).isEqualTo(new None(Reason.AT_MINIMUM));
    }

    @Test
    void clearsColdMarkerWhenLoadResumes() {
        StreamsHarness rig = rig(2, 1);
        report(rig, 0, idle(rig));
        report(rig, 0, load(rig, 10, 2 * MINUTE));
        assertThat(segmentScaling(rig, 0).coldUntilMillis()).isZero();
        report(rig, 1, idle(rig));
        assertThat(current(rig, S)).hasSize(2);
        rig.crash();
        assertThat(decisions(rig))
                .containsExactly(
                        new Cold(0, Long.MAX_VALUE, Reason.SILENT),
                        new Warm(0, Reason.BACK),
                        new Cold(1, Long.MAX_VALUE, Reason.SILENT));
        assertThat(segmentScaling(rig, 0).coldUntilMillis()).isZero();
        assertThat(segmentScaling(rig, 1).coldUntilMillis()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void ignoresInapplicableReports() {
        StreamsHarness rig = rig(2, 1);
        int logged = rig.loggedRecords();
        report(rig, 0, load(rig, 999, 10 * MINUTE));
        assertThat(latest(rig, 0)).isEqualTo(new None(Reason.COOLING_DOWN));
        SegmentLoad old = hot(rig);
        rig.advanceTime(10 * MINUTE + 1_000);
        report(rig, 0, old);
        assertThat(latest(rig, 0)).isEqualTo(new None(Reason.TOO_OLD));
        report(rig, 7, hot(rig));
        report(rig, 0, new SegmentLoad(1, 99, 99, 99, 99, 30 * MINUTE, rig.now, false));
        assertThat(latest(rig, 0)).isEqualTo(new None(Reason.OTHER_UNIT));
        assertThat(rig.execute(new ReportLoad(new StreamName("s", "none"), 0, hot(rig))))
                .isEqualTo(Accepted.INSTANCE);
        assertThat(rig.execute(new ReportLoad(new StreamName("none", "a"), 0, hot(rig))))
                .isEqualTo(Accepted.INSTANCE);
        assertThat(current(rig, S)).containsExactly("0@0", "1@0");
        assertThat(rig.loggedRecords()).as("no records are logged").isEqualTo(logged);
        rig.execute(new StreamCommand.SealStream(S));
        report(rig, 0, hot(rig));
        report(rig, 0, idle(rig));
        assertThat(scaling(rig).segments()).isEmpty();
    }

    @Test
    void doesNotScaleFixedStream() {
        StreamsHarness rig = StreamsHarness.withCache(0, StreamsOptions.of(0, 1));
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(createStream(S, 2));
        for (SegmentLoad load : List.of(hot(rig), low(rig), idle(rig))) {
            report(rig, 0, load);
            report(rig, 1, load);
        }
        assertThat(current(rig, S)).containsExactly("0@0", "1@0");
        assertThat(segmentScaling(rig, 0).next()).isEqualTo(new None(Reason.FIXED));
        assertThat(scaling(rig).verdicts()).isEmpty();
    }

    /** A stream runs one change at a time, so a blocked decision is re-evaluated when the stream becomes available. */
    @Test
    void postponesScalingWhileStreamIsBusy() {
        StreamsHarness rig = rig(2, 1);
        rig.submit(new ReportLoad(S, 0, hot(rig)));
        rig.submit(new ReportLoad(S, 1, hot(rig)));
        assertThat(latest(rig, 1)).isEqualTo(new None(Reason.BUSY));
        assertThat(segmentScaling(rig, 1).next()).isEqualTo(new Split(1, 2, Reason.HIGH));
        rig.submit(new ReportLoad(S, 0, hot(rig)));
        rig.runUntilIdle();
        assertThat(current(rig, S)).containsExactly("2@1", "3@1", "4@2", "5@2");
        assertThat(scaling(rig).busy()).isFalse();
    }

    @Test
    void keepsIdleReportValidWhileMergeIsPostponed() {
        StreamsHarness rig = rig(3, 1);
        report(rig, 0, idle(rig));
        rig.submit(new StreamCommand.Scale(S, Set.of(2L), ranges(2.0 / 3, 0.8, 0.8, 1)));
        rig.submit(new ReportLoad(S, 1, idle(rig)));
        assertThat(segmentScaling(rig, 1).coldUntilMillis())
                .as("marked cold immediately")
                .isEqualTo(Long.MAX_VALUE);
        rig.now += 60 * MINUTE;
        rig.runUntilIdle();
        assertThat(current(rig, S)).containsExactly("5@2", "3@1", "4@1");
    }

    /** An idle segment is reported only once, so the merge must be retried without a new report. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void postponesMergeUntilQuotaIsAvailable(boolean isEvicted) {
        StreamsHarness rig = StreamsHarness.withCache(0, StreamsOptions.of(0, 1).withHeapBytes(40_000));
        StreamName other = new StreamName("s", "other");
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(new StreamCommand.CreateStream(S, byEvents(2)));
        rig.execute(new StreamCommand.UpdateStream(S, byEvents(1)));
        rig.execute(createStream(other, 1));
        report(rig, 0, idle(rig));
        List<UUID> transactions = new ArrayList<>();
        while (rig.execute(new StreamCommand.CreateTransaction(other, 600_000)) instanceof TransactionCreated begun) {
            transactions.add(begun.transaction());
        }
        report(rig, 1, idle(rig));
        assertThat(latest(rig, 1)).isEqualTo(new None(Reason.BUSY));
        assertThat(segmentScaling(rig, 1).coldUntilMillis())
                .as("marked cold immediately")
                .isEqualTo(Long.MAX_VALUE);
        rig.advanceTime(1_000);
        assertThat(current(rig, S)).containsExactly("0@0", "1@0");
        if (isEvicted) {
            rig.tickAfter(StreamCache.MAX_IDLE_MILLIS);
            assertThat(rig.machine.state().cache.find(S)).isNull();
        }
        transactions.forEach(id -> rig.execute(new StreamCommand.AbortTransaction(other, id)));
        rig.advanceTime(isEvicted ? 31 * MINUTE : 1_000);
        assertThat(current(rig, S)).containsExactly("2@1");
    }

    @Test
    void discardsObsoletePostponedDecisions() {
        StreamsHarness rig = rig(2, 1);
        rig.submit(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5)));
        rig.submit(new ReportLoad(S, 0, hot(rig)));
        rig.submit(new ReportLoad(S, 1, hot(rig)));
        rig.now += 11 * MINUTE;
        rig.runUntilIdle();
        assertThat(current(rig, S))
                .as("one segment was replaced and the other's report is stale")
                .containsExactly("2@1", "1@0");
        assertThat(latest(rig, 1)).isEqualTo(new None(Reason.TOO_OLD));
    }

    @Test
    void scalesDuringContinuousCommits() {
        StreamsHarness rig = rig(1, 1);
        for (int i = 0; i < 300; i++) {
            TransactionCreated created =
                    (TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 600_000));
            rig.submit(new StreamCommand.CommitTransaction(S, created.transaction(), "", Long.MIN_VALUE));
            if (i == 20) {
                rig.submit(new ReportLoad(S, 0, hot(rig)));
            }
            if (decisions(rig).size() > 0) {
                break;
            }
        }
        assertThat(decisions(rig)).isNotEmpty();
        rig.runUntilIdle();
        assertThat(scaling(rig).segments()).hasSize(2);
    }

    /** A rolling commit replaces all segments. */
    @Test
    void clearsColdMarkersOnRollingCommit() {
        StreamsHarness rig = rig(2, 1);
        TransactionCreated created = (TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 600_000));
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.25, 0.25, 0.5)));
        rig.runUntilIdle();
        report(rig, 1, idle(rig));
        rig.execute(new StreamCommand.CommitTransaction(S, created.transaction(), "", Long.MIN_VALUE));
        rig.runUntilIdle();
        assertThat(current(rig, S)).containsExactly("2@3", "3@3", "1@3");
        assertThat(scaling(rig).segments()).allMatch(s -> s.coldUntilMillis() == 0 && s.latest() == null);
        rig.crash();
        report(rig, id(3, 3), idle(rig));
        assertThat(current(rig, S)).hasSize(3);
    }

    /** Crashes the owner at every step between the report and the end of scaling. */
    @Test
    void recoversFromCrashAtAnyStep() {
        for (int crashAt = 1; ; crashAt++) {
            StreamsHarness rig = rig(3, 1);
            rig.crashAt = rig.steps + crashAt;
            report(rig, 0, idle(rig));
            report(rig, 1, idle(rig));
            report(rig, id(3, 1), load(rig, 55, 30 * MINUTE));
            report(rig, id(3, 1), load(rig, 55, 30 * MINUTE));
            assertThat(current(rig, S)).as("crash after %d steps", crashAt).containsExactly("4@2", "5@2", "6@2", "2@0");
            assertThat(scaling(rig).verdicts().stream().map(v -> v.decision().reason()))
                    .containsExactly(Reason.SILENT, Reason.SILENT, Reason.BURST);
            if (rig.steps < rig.crashAt) {
                assertThat(crashAt).isGreaterThan(20);
                return;
            }
        }
    }

    /** An idle segment is reported only once, so the next owner must start the pending merge. */
    @Test
    void mergesIdleSegmentsAfterRecovery() {
        StreamsHarness rig = rig(3, 1);
        report(rig, 0, idle(rig));
        rig.submit(new StreamCommand.Scale(S, Set.of(2L), ranges(2.0 / 3, 0.8, 0.8, 1)));
        rig.submit(new ReportLoad(S, 1, idle(rig)));
        rig.crash();
        rig.runUntilIdle();
        assertThat(current(rig, S)).containsExactly("5@2", "3@1", "4@1");
        rig.snapshot();
        rig.crash();
        rig.runUntilIdle();
        assertThat(current(rig, S)).containsExactly("5@2", "3@1", "4@1");
        assertThat(scaling(rig).verdicts()).hasSize(3);
    }

    @Test
    void retainsLatestDecisions() {
        StreamsHarness rig = rig(1, 1);
        for (int i = 0; i < 20; i++) {
            long first = scaling(rig).segments().get(0).segment().id();
            rig.now += 1_000;
            report(rig, first, hot(rig));
            if (i % 7 == 0) {
                rig.snapshot();
            }
        }
        List<ScalingVerdict> verdicts = scaling(rig).verdicts();
        assertThat(verdicts)
                .hasSize(StreamData.MAX_VERDICTS)
                .isSortedAccordingTo((a, b) -> Long.compare(a.atMillis(), b.atMillis()));
        assertThat(verdicts.get(0).epoch()).isEqualTo(4);
        rig.crash();
        assertThat(scaling(rig).verdicts()).isEqualTo(verdicts);
        rig.snapshot();
        rig.crash();
        assertThat(scaling(rig).verdicts()).isEqualTo(verdicts);
    }

    /** The marker is renewed while the load stays low, but renewals are not recorded as decisions. */
    @Test
    void recordsSustainedLowLoadOnce() {
        StreamsHarness rig = rig(2, 1);
        for (int i = 0; i < 30; i++) {
            report(rig, 0, low(rig));
            assertThat(segmentScaling(rig, 0).coldUntilMillis()).isGreaterThan(rig.now);
            rig.advanceTime(2 * MINUTE);
        }
        assertThat(decisions(rig)).hasSize(1);
        report(rig, 0, load(rig, 10, 60 * MINUTE));
        assertThat(decisions(rig)).hasSize(2).last().isEqualTo(new Warm(0, Reason.BACK));
    }

    @Test
    void previewsNextDecision() {
        StreamsHarness rig = rig(2, 1);
        assertThat(scaling(rig).policy()).isEqualTo(byEvents(1).scaling());
        assertThat(scaling(rig).limits()).isEqualTo(ScaleLimits.DEFAULT);
        assertThat(segmentScaling(rig, 0).latest()).isNull();
        assertThat(segmentScaling(rig, 0).next()).isEqualTo(new None(Reason.NO_REPORT));
        report(rig, 0, load(rig, 999, 4 * MINUTE));
        assertThat(segmentScaling(rig, 0).next()).isEqualTo(new None(Reason.COOLING_DOWN));
        rig.advanceTime(11 * MINUTE);
        assertThat(latest(rig, 0)).isEqualTo(new None(Reason.COOLING_DOWN));
        assertThat(segmentScaling(rig, 0).next()).isEqualTo(new None(Reason.TOO_OLD));
        assertThat(rig.execute(new StreamCommand.GetScaling(new StreamName("s", "none"))))
                .isInstanceOfSatisfying(
                        StreamReply.Failed.class,
                        failed -> assertThat(failed.code()).isEqualTo(StreamReply.Code.NOT_FOUND));
    }

    @Test
    void resetsStateWhenStreamIsRecreated() {
        StreamsHarness rig = rig(2, 1);
        report(rig, 0, idle(rig));
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        rig.advanceTime(1_000);
        assertThat(rig.execute(new ReportLoad(S, 0, idle(rig)))).isEqualTo(Accepted.INSTANCE);
        rig.execute(new StreamCommand.CreateStream(S, byEvents(1)));
        assertThat(scaling(rig).verdicts()).isEmpty();
        assertThat(scaling(rig).segments()).hasSize(1).allMatch(s -> s.latest() == null && s.coldUntilMillis() == 0);
    }

    /**
     * Under random commands, reports and crashes, the segments stay consistent with the epoch graph and all work
     * completes.
     */
    @Test
    @Seeded
    void toleratesRandomFaultsAndCrashes() {
        IntSummaryStatistics epochs = new IntSummaryStatistics();
        Seeds seeds = Seeds.run(6, 60, seed -> {
            StreamsHarness rig = new StreamsHarness(seed, StreamsOptions.of(0, 1));
            rig.execute(new StreamCommand.CreateScope("s"));
            rig.execute(new StreamCommand.CreateStream(S, byEvents(2)));
            rig.faultRate = 0.15;
            rig.crashChance = 0.01;
            for (int i = 0; i < 60; i++) {
                List<SegmentScaling> segments = scaling(rig).segments();
                long target = segments.get(rig.random.nextInt(segments.size()))
                        .segment()
                        .id();
                SegmentLoad load = switch (rig.random.nextInt(3)) {
                    case 0 -> hot(rig);
                    case 1 -> low(rig);
                    default -> idle(rig);
                };
                rig.submit(new ReportLoad(S, target, load));
                for (int step = rig.random.nextInt(20); step > 0; step--) {
                    rig.step();
                }
            }
            rig.faultRate = 0;
            rig.crashChance = 0;
            rig.advanceTime(MINUTE);
            Scaling end = scaling(rig);
            assertThat(end.busy()).isFalse();
            assertThat(end.segments()).hasSizeGreaterThanOrEqualTo(2);
            for (SegmentScaling s : end.segments()) {
                assertThat(rig.store.get(SegmentNames.segment(S, s.segment().id())).sealed)
                        .isFalse();
            }
            epochs.accept(end.epoch());
        });
        seeds.assertCoverage(() -> assertThat(epochs.getAverage()).isGreaterThan(5));
    }
}
