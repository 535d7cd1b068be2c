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
import io.headrace.engine.streams.api.StreamReply.Times;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests time queries, including on scaled and truncated streams. */
class TimeQueryHandlerTest {
    private final StreamsHarness rig = withStream(2);
    private final long start = rig.now;

    private void write(long at, String segment, String event) {
        rig.store.now = start + at;
        rig.store.append(segment, event);
    }

    private void scale(long at, long segment, double... ranges) {
        rig.now = start + at;
        rig.execute(new StreamCommand.Scale(S, Set.of(segment), ranges(ranges)));
        rig.runUntilIdle();
    }

    private StreamCut cutAt(long time) {
        return ((Cut) rig.execute(new StreamCommand.GetCutAtTime(S, start + time))).cut();
    }

    @Test
    void resolvesTimeToCut() {
        write(10_000, segment(0, 0), "a");
        write(20_000, segment(1, 0), "b");
        write(30_000, segment(0, 0), "c");
        assertThat(cutAt(-5_000)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
        assertThat(cutAt(10_000)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
        assertThat(cutAt(11_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 0));
        assertThat(cutAt(30_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 1));
        assertThat(cutAt(99_000)).isEqualTo(cut(id(0, 0), 2, id(1, 0), 1));
        rig.execute(new StreamCommand.SealStream(S));
        assertThat(cutAt(30_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 1));
        assertThat(cutAt(99_000)).isEqualTo(cut(id(0, 0), 2, id(1, 0), 1));
    }

    @Test
    void resolvesTimeInEachEpoch() {
        write(10_000, segment(0, 0), "a");
        scale(20_000, id(0, 0), 0, 0.25, 0.25, 0.5);
        write(30_000, segment(2, 1), "b");
        write(30_000, segment(1, 0), "c");
        scale(40_000, id(3, 1), 0.25, 0.3, 0.3, 0.5);
        write(50_000, segment(4, 2), "d");
        assertThat(cutAt(5_000)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
        assertThat(cutAt(19_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 0));
        assertThat(cutAt(30_000)).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 0));
        assertThat(cutAt(31_000)).isEqualTo(cut(id(2, 1), 1, id(3, 1), 0, id(1, 0), 1));
        assertThat(cutAt(50_000)).isEqualTo(cut(id(2, 1), 1, id(4, 2), 0, id(5, 2), 0, id(1, 0), 1));
        assertThat(cutAt(99_000)).isEqualTo(cut(id(2, 1), 1, id(4, 2), 1, id(5, 2), 0, id(1, 0), 1));
    }

    /** Writers discover new segments shortly after their creation. */
    @Test
    void includesDataWrittenToOldSegmentsDuringScaling() {
        write(10_000, segment(0, 0), "a");
        write(25_000, segment(0, 0), "b");
        scale(20_000, id(0, 0), 0, 0.25, 0.25, 0.5);
        write(26_000, segment(2, 1), "c");
        assertThat(cutAt(24_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 0));
        assertThat(cutAt(26_000)).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 0));
    }

    @Test
    void clampsCutToHead() {
        write(10_000, segment(0, 0), "a");
        write(10_000, segment(1, 0), "b");
        scale(20_000, id(0, 0), 0, 0.25, 0.25, 0.5);
        write(30_000, segment(2, 1), "c");
        StreamCut head = cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 0);
        rig.execute(new StreamCommand.TruncateStream(S, head));
        assertThat(cutAt(0)).isEqualTo(head);
        assertThat(cutAt(15_000)).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 1));
        assertThat(cutAt(40_000)).isEqualTo(cut(id(2, 1), 1, id(3, 1), 0, id(1, 0), 1));
    }

    @Test
    void returnsWriteTimesForPositions() {
        write(10_000, segment(0, 0), "a");
        write(20_000, segment(0, 0), "b");
        write(30_000, segment(1, 0), "c");
        assertThat(rig.execute(new StreamCommand.GetTimesOfCut(S, cut(id(0, 0), 1, id(1, 0), 0, id(7, 7), 0))))
                .isEqualTo(new Times(Map.of(id(0, 0), start + 20_000, id(1, 0), start + 30_000)));
        assertThat(rig.execute(new StreamCommand.GetTimesOfCut(S, cut(id(0, 0), -1, id(1, 0), 1))))
                .isEqualTo(new Times(Map.of()));
    }

    @Test
    void findsEventBoundariesNearPositions() {
        write(10_000, segment(0, 0), "a");
        write(20_000, segment(0, 0), "b");
        assertThat(rig.execute(new StreamCommand.GetEventsFrom(S, cut(id(0, 0), 1, id(1, 0), 9, id(7, 7), 0))))
                .isEqualTo(new StreamReply.Cut(cut(id(0, 0), 1, id(1, 0), 0)));
    }

    @Test
    void repliesWhenStreamIsDeletedDuringQuery() {
        StreamCommand query = new StreamCommand.GetCutAtTime(S, start);
        rig.execute(new StreamCommand.SealStream(S));
        var pending = rig.submit(query);
        rig.submit(new StreamCommand.DeleteStream(S));
        rig.runUntilIdle();
        assertThat(pending.reply).isNotNull();
        assertThat(rig.execute(query))
                .isInstanceOfSatisfying(Failed.class, f -> assertThat(f.code()).isEqualTo(Code.NOT_FOUND));
    }

    @Test
    @Tag("long")
    void discardsTimedOutQueries() {
        rig.unreachablePrefix = "s/a";
        for (int i = 0; i < 1_000; i++) {
            rig.submit(new StreamCommand.GetCutAtTime(S, start + i));
        }
        assertThat(rig.execute(new StreamCommand.GetCutAtTime(S, start)))
                .isInstanceOfSatisfying(Failed.class, f -> assertThat(f.code()).isEqualTo(Code.RESOURCE_EXHAUSTED));
        rig.advanceTime(200_000);
        rig.unreachablePrefix = null;
        rig.advanceTime(10_000);
        assertThat(cutAt(0)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
    }
}
