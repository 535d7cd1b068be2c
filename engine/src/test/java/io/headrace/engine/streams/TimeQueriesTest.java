/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.Commands.S;
import static io.headrace.engine.streams.Commands.segment;
import static io.headrace.engine.streams.Commands.withStream;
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
import org.junit.jupiter.api.Test;

/** Tests time queries, including on scaled and truncated streams. */
class TimeQueriesTest {
    private final Rig rig = withStream(2);
    private final long start = rig.now;

    private void write(long at, String segment, String event) {
        rig.store.now = start + at;
        rig.store.append(segment, event);
    }

    private void scale(long at, long segment, double... ranges) {
        rig.now = start + at;
        rig.ask(new StreamCommand.Scale(S, Set.of(segment), ranges(ranges)));
        rig.settle();
    }

    private StreamCut at(long time) {
        return ((Cut) rig.ask(new StreamCommand.GetCutAtTime(S, start + time))).cut();
    }

    @Test
    void aCutForEachTime() {
        write(10_000, segment(0, 0), "a");
        write(20_000, segment(1, 0), "b");
        write(30_000, segment(0, 0), "c");
        assertThat(at(-5_000)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
        assertThat(at(10_000)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
        assertThat(at(11_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 0));
        assertThat(at(30_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 1));
        assertThat(at(99_000)).isEqualTo(cut(id(0, 0), 2, id(1, 0), 1));
        rig.ask(new StreamCommand.SealStream(S));
        assertThat(at(30_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 1));
        assertThat(at(99_000)).isEqualTo(cut(id(0, 0), 2, id(1, 0), 1));
    }

    @Test
    void inEachEpoch() {
        write(10_000, segment(0, 0), "a");
        scale(20_000, id(0, 0), 0, 0.25, 0.25, 0.5);
        write(30_000, segment(2, 1), "b");
        write(30_000, segment(1, 0), "c");
        scale(40_000, id(3, 1), 0.25, 0.3, 0.3, 0.5);
        write(50_000, segment(4, 2), "d");
        assertThat(at(5_000)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
        assertThat(at(19_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 0));
        assertThat(at(30_000)).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 0));
        assertThat(at(31_000)).isEqualTo(cut(id(2, 1), 1, id(3, 1), 0, id(1, 0), 1));
        assertThat(at(50_000)).isEqualTo(cut(id(2, 1), 1, id(4, 2), 0, id(5, 2), 0, id(1, 0), 1));
        assertThat(at(99_000)).isEqualTo(cut(id(2, 1), 1, id(4, 2), 1, id(5, 2), 0, id(1, 0), 1));
    }

    /** Writers discover new segments shortly after their creation. */
    @Test
    void dataThatCameToOldSegmentsWhileTheStreamScaledIsNotPassedOver() {
        write(10_000, segment(0, 0), "a");
        write(25_000, segment(0, 0), "b");
        scale(20_000, id(0, 0), 0, 0.25, 0.25, 0.5);
        write(26_000, segment(2, 1), "c");
        assertThat(at(24_000)).isEqualTo(cut(id(0, 0), 1, id(1, 0), 0));
        assertThat(at(26_000)).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 0));
    }

    @Test
    void neverBeforeTheHead() {
        write(10_000, segment(0, 0), "a");
        write(10_000, segment(1, 0), "b");
        scale(20_000, id(0, 0), 0, 0.25, 0.25, 0.5);
        write(30_000, segment(2, 1), "c");
        StreamCut head = cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 0);
        rig.ask(new StreamCommand.TruncateStream(S, head));
        assertThat(at(0)).isEqualTo(head);
        assertThat(at(15_000)).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 1));
        assertThat(at(40_000)).isEqualTo(cut(id(2, 1), 1, id(3, 1), 0, id(1, 0), 1));
    }

    @Test
    void timesOfPlaces() {
        write(10_000, segment(0, 0), "a");
        write(20_000, segment(0, 0), "b");
        write(30_000, segment(1, 0), "c");
        assertThat(rig.ask(new StreamCommand.GetTimesOfCut(S, cut(id(0, 0), 1, id(1, 0), 0, id(7, 7), 0))))
                .isEqualTo(new Times(Map.of(id(0, 0), start + 20_000, id(1, 0), start + 30_000)));
        assertThat(rig.ask(new StreamCommand.GetTimesOfCut(S, cut(id(0, 0), -1, id(1, 0), 1))))
                .isEqualTo(new Times(Map.of()));
    }

    @Test
    void eventsNearPlaces() {
        write(10_000, segment(0, 0), "a");
        write(20_000, segment(0, 0), "b");
        assertThat(rig.ask(new StreamCommand.GetEventsFrom(S, cut(id(0, 0), 1, id(1, 0), 9, id(7, 7), 0))))
                .isEqualTo(new StreamReply.Cut(cut(id(0, 0), 1, id(1, 0), 0)));
    }

    @Test
    void aStreamThatIsDeletedMeanwhile() {
        StreamCommand question = new StreamCommand.GetCutAtTime(S, start);
        rig.ask(new StreamCommand.SealStream(S));
        var asked = rig.submit(question);
        rig.submit(new StreamCommand.DeleteStream(S));
        rig.settle();
        assertThat(asked.reply).isNotNull();
        assertThat(rig.ask(question))
                .isInstanceOfSatisfying(Failed.class, f -> assertThat(f.code()).isEqualTo(Code.NOT_FOUND));
    }

    @Test
    void questionsThatNobodyWaitsForAreDropped() {
        rig.unreachable = "s/a";
        for (int i = 0; i < 1_000; i++) {
            rig.submit(new StreamCommand.GetCutAtTime(S, start + i));
        }
        assertThat(rig.ask(new StreamCommand.GetCutAtTime(S, start)))
                .isInstanceOfSatisfying(Failed.class, f -> assertThat(f.code()).isEqualTo(Code.RESOURCE_EXHAUSTED));
        rig.pass(200_000);
        rig.unreachable = null;
        rig.pass(10_000);
        assertThat(at(0)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
    }
}
