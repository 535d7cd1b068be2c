/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.StreamCut;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class UpperBoundTest {
    private final EpochGraph graph = EpochExamples.example();

    private StreamCut bound(StreamCut... positions) {
        StreamCut bound = UpperBound.of(graph, List.of(positions));
        List<StreamCut> reversed = new ArrayList<>(List.of(positions));
        Collections.reverse(reversed);
        assertThat(UpperBound.of(graph, reversed)).isEqualTo(bound);
        return bound;
    }

    @Test
    void selectsLargerOffset() {
        assertThat(bound(cut(id(0, 0), 5, id(1, 0), 7), cut(id(0, 0), 4, id(1, 0), 9)))
                .isEqualTo(cut(id(0, 0), 5, id(1, 0), 9));
    }

    @Test
    void usesZeroOffsetForUnwrittenSegments() {
        assertThat(bound()).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
        assertThat(bound(StreamCut.UNBOUNDED)).isEqualTo(cut(id(0, 0), 0, id(1, 0), 0));
        assertThat(bound(cut(id(0, 0), -1, id(1, 0), 7))).isEqualTo(cut(id(0, 0), 0, id(1, 0), 7));
        assertThat(bound(cut(id(5, 2), 7))).isEqualTo(cut(id(4, 2), 0, id(5, 2), 7));
    }

    @Test
    void ignoresUnknownSegments() {
        assertThat(bound(cut(id(0, 0), 5, id(77, 0), 7))).isEqualTo(cut(id(0, 0), 5, id(1, 0), 0));
    }

    @Test
    void selectsLaterSegment() {
        StreamCut epoch0 = cut(id(0, 0), 5, id(1, 0), 7);
        assertThat(bound(epoch0, cut(id(2, 1), 1, id(3, 1), 2))).isEqualTo(cut(id(2, 1), 1, id(3, 1), 2, id(1, 0), 7));
        assertThat(bound(epoch0, cut(id(2, 1), 1))).isEqualTo(cut(id(2, 1), 1, id(3, 1), 0, id(1, 0), 7));
        assertThat(bound(epoch0, cut(id(3, 1), 2), cut(id(5, 2), 3))).isEqualTo(cut(id(4, 2), 0, id(5, 2), 3));
    }

    /** 4@2 = [0, .6) overlaps 1@0 = [.5, 1), so 5@2 must fill the gap left by dropping 1@0. */
    @Test
    void fillsGapsLeftByDroppedSegments() {
        assertThat(bound(cut(id(1, 0), 7), cut(id(4, 2), 1))).isEqualTo(cut(id(4, 2), 1, id(5, 2), 0));
        EpochGraphTest.roll(graph);
        assertThat(bound(cut(id(4, 2), 1, id(5, 2), 9), cut(id(1, 3), 4))).isEqualTo(cut(id(0, 3), 0, id(1, 3), 4));
    }

    /** The bound covers each key exactly once, precedes no input position, and is independent of the input order. */
    @Test
    @Seeded
    void boundsRandomWriterPositions() {
        Seeds.run(200, 2_000, seed -> {
            RandomStreamHistory histories = new RandomStreamHistory(seed);
            List<StreamCut> positions = new ArrayList<>();
            for (long i = seed % 5; i >= 0; i--) {
                positions.add(histories.writerPosition());
            }
            StreamCut bound = UpperBound.of(histories.graph(), positions);
            for (double point : histories.points()) {
                List<Long> segments = covering(histories.graph(), bound, point);
                assertThat(segments)
                        .as("bound %s for positions %s", bound, positions)
                        .hasSize(1);
                long segment = segments.get(0);
                long offset = bound.offsets().getOrDefault(segment, -1L);
                for (StreamCut position : positions) {
                    for (long other : covering(histories.graph(), position, point)) {
                        long otherOffset = position.offsets().getOrDefault(other, -1L);
                        assertThat(other < segment || (other == segment && otherOffset <= offset))
                                .as("bound %s for positions %s", bound, positions)
                                .isTrue();
                    }
                }
            }
            List<StreamCut> shuffled = new ArrayList<>(positions);
            Collections.shuffle(shuffled, new Random(seed));
            assertThat(UpperBound.of(histories.graph(), shuffled)).isEqualTo(bound);
            assertThat(UpperBound.of(histories.graph(), List.of(bound))).isEqualTo(bound);
        });
    }

    private static List<Long> covering(EpochGraph graph, StreamCut cut, double point) {
        return cut.offsets().entrySet().stream()
                .map(Map.Entry::getKey)
                .filter(id -> graph.segment(id).low() <= point
                        && point < graph.segment(id).high())
                .toList();
    }
}
