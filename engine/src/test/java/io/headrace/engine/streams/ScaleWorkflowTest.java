/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.current;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.names;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.CheckScaleStatus;
import io.headrace.engine.streams.api.StreamReply.ScaleStarted;
import io.headrace.engine.streams.api.StreamReply.ScaleStatus;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Successors;
import io.headrace.engine.streams.epochs.Epoch;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.testkit.runner.TestTier;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ScaleWorkflowTest {
    private static final StreamCommand.Scale SPLIT = new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.25, 0.25, 0.5));

    @Test
    void splitsThenMergesSegments() {
        StreamsHarness rig = withStream(2);
        ScaleStarted started = (ScaleStarted) rig.execute(SPLIT);
        assertThat(started.status()).isEqualTo(ScaleStatus.STARTED);
        assertThat(started.epoch()).isZero();
        assertThat(names(started.segments())).containsExactly("2@1", "3@1");
        assertThat(rig.execute(new StreamCommand.CheckScale(S, 0))).isEqualTo(CheckScaleStatus.IN_PROGRESS);
        rig.runUntilIdle();
        assertThat(rig.execute(new StreamCommand.CheckScale(S, 0))).isEqualTo(CheckScaleStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.CheckScale(S, 1))).isEqualTo(CheckScaleStatus.IN_PROGRESS);
        assertThat(rig.execute(new StreamCommand.CheckScale(S, 2))).isEqualTo(CheckScaleStatus.INVALID_INPUT);
        assertThat(current(rig, S)).containsExactly("2@1", "3@1", "1@0");
        rig.execute(new StreamCommand.Scale(S, Set.of(id(2, 1), id(3, 1), id(1, 0)), ranges(0, 0.6, 0.6, 1)));
        rig.runUntilIdle();
        rig.crash();
        assertThat(current(rig, S)).containsExactly("4@2", "5@2");
        assertThat(successors(rig, id(1, 0))).containsExactly("4@2<-[2@1, 3@1, 1@0]", "5@2<-[1@0]");
        assertThat(names(((Segments) rig.execute(new StreamCommand.GetEpochSegments(S, 1))).segments()))
                .containsExactly("2@1", "3@1", "1@1");
    }

    @Test
    void reportsLayoutChangeAfterCreationAndScaling() {
        StreamsHarness rig = withStream(2);
        assertThat(rig.machine.pollLayoutChange()).isTrue();
        rig.advanceTime(5_000);
        assertThat(rig.machine.pollLayoutChange()).isFalse();

        rig.execute(SPLIT);
        rig.runUntilIdle();

        assertThat(rig.machine.pollLayoutChange()).isTrue();
    }

    @Test
    void returnsEpochsActiveInTimeRange() {
        StreamsHarness rig = withStream(2);
        long created = epochs(rig, 0, Long.MAX_VALUE).get(0).createdMillis();
        rig.advanceTime(5_000);
        rig.execute(SPLIT);
        rig.runUntilIdle();
        List<StreamReply.PastEpoch> all = epochs(rig, 0, Long.MAX_VALUE);
        long split = all.get(1).createdMillis();
        assertThat(split).isGreaterThan(created);
        assertThat(all).hasSize(2);
        assertThat(all.get(0).segments())
                .extracting(StreamReply.PastSegment::createdMillis)
                .containsOnly(created);
        assertThat(all.get(1).segments())
                .extracting(StreamReply.PastSegment::createdMillis)
                .containsExactly(split, split, created);
        assertThat(epochs(rig, created, split - 1)).isEqualTo(all.subList(0, 1));
        assertThat(epochs(rig, created + 1, split)).isEqualTo(all);
        assertThat(epochs(rig, split, Long.MAX_VALUE)).isEqualTo(all.subList(1, 2));
        assertThat(epochs(rig, 0, created - 1)).isEmpty();
    }

    private static List<StreamReply.PastEpoch> epochs(StreamsHarness rig, long from, long to) {
        return ((StreamReply.Epochs) rig.execute(new StreamCommand.GetEpochs(S, from, to))).epochs();
    }

    private static List<String> successors(StreamsHarness rig, long segment) {
        return ((Successors) rig.execute(new StreamCommand.GetSuccessors(S, segment)))
                .successors().stream()
                        .map(s -> names(List.of(s.segment())).get(0) + "<-"
                                + names(s.predecessors().stream()
                                        .sorted((a, b) -> Long.compare(order(a), order(b)))
                                        .map(id -> new SegmentRange(id, 0, 1))
                                        .toList()))
                        .toList();
    }

    private static long order(long id) {
        return id == id(1, 0) ? Long.MAX_VALUE : id;
    }

    /** Clients compute ranges in different ways, with different rounding errors. */
    @Test
    @Tag("scaled")
    void toleratesRoundingErrorsInSplitsAndMerges() {
        for (int count = 1; count <= TestTier.size(15, 60, 60); count++) {
            StreamsHarness rig = StreamsFixtures.withCachedStream(count);
            double width = 1.0 / count;
            double[] whole = new double[2 * count];
            for (int i = 0; i < count; i++) {
                double low = i * width;
                double high = (i + 1) * width;
                assertScales(rig, Set.of(id(i, 0)), ranges(low, low + width / 2, low + (high - low) * 0.5, high));
                whole[2 * i] = low;
                whole[2 * i + 1] = low + width;
            }
            List<SegmentRange> split = segments(rig);
            for (int i = 1; i < split.size(); i++) {
                assertThat(split.get(i).low()).isEqualTo(split.get(i - 1).high());
            }
            Set<Long> all = split.stream().map(SegmentRange::id).collect(Collectors.toSet());
            assertScales(rig, all, ranges(whole));
            assertThat(segments(rig)).hasSize(count);
        }
    }

    /** A dedicated segment for a hot key is narrower than the rounding tolerance. */
    @Test
    void acceptsSingleKeyRange() {
        StreamsHarness rig = withStream(1);
        double key = 0.3;
        double below = Math.nextDown(key);
        assertScales(rig, Set.of(0L), ranges(0, below, below, key, key, 1));
        assertThat(segments(rig)).extracting(SegmentRange::high).containsExactly(below, key, 1.0);
        Set<Long> two = Set.of(segments(rig).get(0).id(), segments(rig).get(1).id());
        assertScales(rig, two, ranges(0, key));
        assertThat(segments(rig)).hasSize(2);
    }

    private static List<SegmentRange> segments(StreamsHarness rig) {
        return ((Segments) rig.execute(new StreamCommand.GetCurrentSegments(S))).segments();
    }

    private static void assertScales(StreamsHarness rig, Set<Long> segments, List<SegmentRange> ranges) {
        StreamCommand scale = new StreamCommand.Scale(S, segments, ranges);
        StreamReply started = rig.execute(scale);
        assertThat(((ScaleStarted) started).status()).as("%s", ranges).isEqualTo(ScaleStatus.STARTED);
        rig.runUntilIdle();
        assertThat(rig.execute(scale)).as("reply to retry").isEqualTo(started);
    }

    /** At every step, sealed segments have successors and all current segments exist. */
    @Test
    void publishesSuccessorsBeforeSealingSegments() {
        StreamsHarness rig = withStream(2);
        rig.submit(SPLIT);
        boolean seen = false;
        for (int i = 0; i < 50; i++) {
            boolean sealed = rig.store.get(segment(0, 0)).sealed;
            if (sealed) {
                assertThat(successors(rig, id(0, 0))).hasSize(2);
            }
            seen |= sealed;
            for (SegmentRange s : ((Segments) rig.execute(new StreamCommand.GetCurrentSegments(S))).segments()) {
                assertThat(rig.store.segments).containsKey(SegmentNames.segment(S, s.id()));
            }
            rig.step();
        }
        assertThat(seen).isTrue();
    }

    @Test
    void rejectsInvalidRequests() {
        StreamsHarness rig = withStream(2);
        assertThat(status(rig, Set.of(7L), ranges(0, 0.5))).isEqualTo(ScaleStatus.PRECONDITION_FAILED);
        assertThat(status(rig, Set.of(0L, 1L), ranges(0, 1))).isEqualTo(ScaleStatus.PRECONDITION_FAILED);
        assertThat(status(rig, Set.of(0L), ranges(0, 0.4))).isEqualTo(ScaleStatus.FAILURE);
        assertThat(status(rig, Set.of(0L), ranges(0.5, 0))).isEqualTo(ScaleStatus.FAILURE);
        assertThat(((ScaleStarted) rig.execute(
                                new StreamCommand.Scale(new StreamName("s", "none"), Set.of(0L), ranges(0, 1))))
                        .status())
                .isEqualTo(ScaleStatus.FAILURE);
        assertThat(rig.execute(new StreamCommand.CheckScale(new StreamName("s", "none"), 0)))
                .isEqualTo(CheckScaleStatus.INVALID_INPUT);
        assertThat(rig.execute(new StreamCommand.CheckScale(S, -1))).isEqualTo(CheckScaleStatus.INVALID_INPUT);
    }

    private static ScaleStatus status(StreamsHarness rig, Set<Long> sealed, List<SegmentRange> ranges) {
        return ((ScaleStarted) rig.execute(new StreamCommand.Scale(S, sealed, ranges))).status();
    }

    @Test
    void acceptsRetryAndRejectsConflictingRequest() {
        StreamsHarness rig = withStream(2);
        StreamsHarness.ReplyCaptor<StreamReply> first = rig.submit(SPLIT);
        StreamsHarness.ReplyCaptor<StreamReply> same = rig.submit(SPLIT);
        StreamsHarness.ReplyCaptor<StreamReply> conflicting =
                rig.submit(new StreamCommand.Scale(S, Set.of(1L), ranges(0.5, 0.75, 0.75, 1)));
        StreamsHarness.ReplyCaptor<StreamReply> seal = rig.submit(new StreamCommand.SealStream(S));
        rig.runUntilIdle();
        assertThat(same.reply).isEqualTo(first.reply);
        assertThat(conflicting.reply)
                .isInstanceOfSatisfying(
                        ScaleStarted.class, s -> assertThat(s.status()).isEqualTo(ScaleStatus.FAILURE));
        assertThat(seal.reply).isEqualTo(StreamReply.UpdateStreamStatus.SUCCESS);
        assertThat(rig.store.get(segment(2, 1)).sealed).isTrue();
    }

    /** A caller may retry after a lost reply, even when scaling has already completed. */
    @Test
    void returnsSameReplyOnRetryAfterCompletion() {
        StreamsHarness rig = withStream(2);
        StreamReply first = rig.execute(SPLIT);
        rig.runUntilIdle();
        assertThat(rig.execute(SPLIT)).isEqualTo(first);
        rig.execute(new StreamCommand.Scale(S, Set.of(id(2, 1), id(3, 1), id(1, 0)), ranges(0, 0.6, 0.6, 1)));
        rig.runUntilIdle();
        rig.crash();
        assertThat(rig.execute(SPLIT)).isEqualTo(first);
        assertThat(current(rig, S)).containsExactly("4@2", "5@2");
        assertThat(status(rig, Set.of(0L), ranges(0, 0.5))).isEqualTo(ScaleStatus.PRECONDITION_FAILED);
        assertThat(status(rig, Set.of(0L, id(2, 1)), ranges(0, 0.25, 0.25, 0.5)))
                .isEqualTo(ScaleStatus.PRECONDITION_FAILED);
    }

    @Test
    void keepsLoggedBytesConstantAsHistoryGrows() {
        StreamsHarness rig = StreamsFixtures.withCachedStream(1);
        long segment = 0;
        int first = 0;
        for (int epoch = 1; epoch <= 1_000; epoch++) {
            int before = rig.loggedBytes();
            ScaleStarted started =
                    (ScaleStarted) rig.execute(new StreamCommand.Scale(S, Set.of(segment), ranges(0, 1)));
            segment = started.segments().get(0).id();
            rig.runUntilIdle();
            first = epoch == 1 ? rig.loggedBytes() - before : first;
            assertThat(rig.loggedBytes() - before).isLessThanOrEqualTo(first);
        }
        rig.crash();
        assertThat(current(rig, S)).containsExactly("1000@1000");
        assertThat(names(((Segments) rig.execute(new StreamCommand.GetSegmentsBetween(
                                S,
                                StreamCuts.cutOf(new Epoch(0, 0, 0, List.of(new SegmentRange(0, 0, 1))), 0),
                                StreamCut.UNBOUNDED)))
                        .segments()))
                .hasSize(1_001);
    }
}
