/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Cut;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Successors;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Valid;
import io.headrace.engine.streams.epochs.EpochExamples;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TruncationTest {

    private static UpdateStreamStatus truncate(StreamsHarness rig, StreamCut cut) {
        return (UpdateStreamStatus) rig.execute(new StreamCommand.TruncateStream(S, cut));
    }

    /** Creates two segments with three events each, splits the first, and appends one event to each successor. */
    private static StreamsHarness scaled() {
        StreamsHarness rig = withStream(2);
        rig.store.append(segment(0, 0), "1", "2", "3");
        rig.store.append(segment(1, 0), "4", "5", "6");
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.25, 0.25, 0.5)));
        rig.runUntilIdle();
        rig.store.append(segment(2, 1), "7");
        rig.store.append(segment(3, 1), "8");
        return rig;
    }

    @Test
    void truncatesWithinSegment() {
        StreamsHarness rig = scaled();
        StreamCut cut = cut(id(0, 0), 2, id(1, 0), 1);
        assertThat(truncate(rig, cut)).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.store.get(segment(0, 0)).startOffset).isEqualTo(2);
        assertThat(rig.store.get(segment(1, 0)).startOffset).isEqualTo(1);
        assertThat(rig.execute(new StreamCommand.GetHead(S))).isEqualTo(new Cut(cut));
        assertThat(truncate(rig, cut)).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(truncate(rig, cut(id(0, 0), 1, id(1, 0), 1))).isEqualTo(UpdateStreamStatus.FAILURE);
        rig.crash();
        assertThat(rig.execute(new StreamCommand.GetHead(S))).isEqualTo(new Cut(cut));
    }

    @Test
    void emptiesSegmentsBeforeCut() {
        StreamsHarness rig = scaled();
        StreamCut cut = cut(id(2, 1), 0, id(3, 1), 1, id(1, 0), 3);
        assertThat(truncate(rig, cut)).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.store.emptied()).containsExactly(segment(0, 0));
        assertThat(((Successors) rig.execute(new StreamCommand.GetSuccessors(S, id(0, 0)))).successors())
                .hasSize(2);
        assertThat(truncate(rig, cut(id(0, 0), 3, id(1, 0), 3))).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(rig.execute(new StreamCommand.GetHead(S))).isEqualTo(new Cut(cut));
    }

    @Test
    void acceptsCutWithUnreachedSegments() {
        StreamsHarness rig = scaled();
        // 2@1 is reached and 3@1 is not, so 0@0 is fully read and is emptied.
        StreamCut cut = cut(id(2, 1), 1, id(3, 1), -1, id(1, 0), 0);
        assertThat(truncate(rig, cut)).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.GetHead(S))).isEqualTo(new Cut(cut));
        assertThat(rig.store.emptied()).containsExactly(segment(0, 0));
    }

    /** Clients report offset -1 for a fully read segment. */
    @Test
    void treatsNegativeOffsetAsSegmentEnd() {
        StreamsHarness rig = scaled();
        assertThat(truncate(rig, cut(id(0, 0), -1, id(1, 0), 1))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.GetHead(S))).isEqualTo(new Cut(cut(id(0, 0), 3, id(1, 0), 1)));
    }

    @Test
    void rejectsInvalidCuts() {
        StreamsHarness rig = scaled();
        assertThat(truncate(rig, StreamCut.UNBOUNDED)).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(truncate(rig, cut(id(0, 0), 0))).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(truncate(rig, cut(id(9, 9), 0, id(1, 0), 0))).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(truncate(rig, cut(id(0, 0), 4, id(1, 0), 0))).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(truncate(rig, cut(id(0, 0), 0, id(1, 0), 4))).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(rig.execute(new StreamCommand.GetHead(S))).isEqualTo(new Cut(cut(id(0, 0), 0, id(1, 0), 0)));
        assertThat(truncate(rig, cut(id(0, 0), 3, id(1, 0), 3))).isEqualTo(UpdateStreamStatus.SUCCESS);
    }

    @Test
    void rejectsConflictingConcurrentTruncation() {
        StreamsHarness rig = scaled();
        StreamCut cut = cut(id(0, 0), 2, id(1, 0), 1);
        StreamsHarness.ReplyCaptor<StreamReply> running = rig.submit(new StreamCommand.TruncateStream(S, cut));
        StreamsHarness.ReplyCaptor<StreamReply> same = rig.submit(new StreamCommand.TruncateStream(S, cut));
        StreamsHarness.ReplyCaptor<StreamReply> other =
                rig.submit(new StreamCommand.TruncateStream(S, cut(id(0, 0), 3, id(1, 0), 1)));
        rig.runUntilIdle();
        assertThat(running.reply).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(same.reply).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(other.reply).isEqualTo(UpdateStreamStatus.FAILURE);
    }

    @Test
    void returnsSegmentsBetweenCuts() {
        StreamsHarness rig = scaled();
        StreamCut epoch1 = cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 0);
        assertThat(between(rig, epoch1, StreamCut.UNBOUNDED)).containsExactlyInAnyOrder("2@1", "3@1", "1@0");
        assertThat(between(rig, StreamCut.UNBOUNDED, epoch1)).containsExactlyInAnyOrder("0@0", "2@1", "3@1", "1@0");
        assertThat(between(rig, cut(id(0, 0), 2, id(1, 0), 0), cut(id(0, 0), -1, id(1, 0), 1)))
                .as("up to the end of a segment")
                .containsExactlyInAnyOrder("0@0", "1@0");
        for (StreamCommand query : new StreamCommand[] {
            new StreamCommand.GetSegmentsBetween(S, StreamCut.UNBOUNDED, StreamCut.UNBOUNDED),
            new StreamCommand.GetSegmentsBetween(S, epoch1, cut(id(0, 0), 0, id(1, 0), 0)),
            new StreamCommand.GetSegmentsBetween(S, cut(id(8, 8), 0), StreamCut.UNBOUNDED),
        }) {
            assertThat(rig.execute(query))
                    .isInstanceOfSatisfying(
                            Failed.class, f -> assertThat(f.code()).isEqualTo(Code.INVALID_ARGUMENT));
        }
        assertThat(rig.execute(new StreamCommand.IsStreamCutValid(S, epoch1))).isEqualTo(new Valid(true));
        assertThat(rig.execute(new StreamCommand.IsStreamCutValid(S, cut(id(8, 8), 0))))
                .isEqualTo(new Valid(false));
        assertThat(rig.execute(new StreamCommand.IsStreamCutValid(S, StreamCut.UNBOUNDED)))
                .isEqualTo(new Valid(false));
    }

    @Test
    void omitsDeletedSegmentsBetweenCuts() {
        StreamsHarness rig = scaled();
        StreamCut beginning = cut(id(0, 0), 0, id(1, 0), 0);
        assertThat(truncate(rig, cut(id(2, 1), 0, id(3, 1), 1, id(1, 0), 3))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(between(rig, beginning, StreamCut.UNBOUNDED)).containsExactlyInAnyOrder("2@1", "3@1", "1@0");
        assertThat(between(rig, beginning, cut(id(0, 0), 2, id(1, 0), 9))).containsExactly("1@0");
        rig.execute(new StreamCommand.Scale(S, Set.of(id(2, 1), id(3, 1), id(1, 0)), ranges(0, 0.6, 0.6, 1)));
        rig.runUntilIdle();
        assertThat(truncate(rig, cut(id(1, 0), 3, id(4, 2), -1))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(between(rig, beginning, StreamCut.UNBOUNDED)).containsExactlyInAnyOrder("1@0", "4@2", "5@2");
    }

    /** Clients report offset -1 both for fully read segments and for successors of other segments in the cut. */
    @Test
    void omitsFullyReadSegmentsBetweenCuts() {
        StreamsHarness rig = scaled();
        assertThat(between(rig, cut(id(0, 0), -1, id(1, 0), 2), StreamCut.UNBOUNDED))
                .containsExactlyInAnyOrder("2@1", "3@1", "1@0");
        rig.execute(new StreamCommand.Scale(S, Set.of(id(2, 1), id(3, 1), id(1, 0)), ranges(0, 0.6, 0.6, 1)));
        rig.runUntilIdle();
        rig.execute(new StreamCommand.Scale(S, Set.of(id(4, 2)), ranges(0, 0.6)));
        rig.runUntilIdle();
        assertThat(between(rig, cut(id(1, 0), 3, id(4, 2), -1), StreamCut.UNBOUNDED))
                .containsExactlyInAnyOrder("1@0", "4@2", "5@2", "6@3");
    }

    private static List<String> between(StreamsHarness rig, StreamCut from, StreamCut to) {
        return EpochExamples.names(
                ((Segments) rig.execute(new StreamCommand.GetSegmentsBetween(S, from, to))).segments());
    }
}
