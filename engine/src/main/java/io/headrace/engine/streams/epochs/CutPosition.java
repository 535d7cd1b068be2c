/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The position of a cut for one routing key: an offset in the segment being read or, if the cut has only unreached
 * segments for the key, the start of the first one. Successive segments for a key have ascending IDs, so positions are
 * ordered by ID, then by offset.
 *
 * @param offset the offset, or -1 for an unreached segment
 */
public record CutPosition(long segment, long offset) implements Comparable<CutPosition> {
    /** The position of keys that the cut does not cover. */
    public static final CutPosition UNKNOWN = new CutPosition(-1, -1);

    /** Returns the position of every key. All segments in the cut must be in the history. */
    public static KeySpace<CutPosition> all(EpochGraph graph, StreamCut cut) {
        List<CutPosition> positions = new ArrayList<>(cut.offsets().size());
        cut.offsets().forEach((id, offset) -> positions.add(new CutPosition(id, Math.max(-1, offset))));
        positions.sort(Comparator.comparing(CutPosition::isReached)
                .thenComparing(CutPosition::segment, Comparator.reverseOrder()));
        KeySpace<CutPosition> space = new KeySpace<>(UNKNOWN);
        for (CutPosition position : positions) {
            SegmentRange segment = graph.segment(position.segment());
            space.assign(segment.low(), segment.high(), position);
        }
        return space;
    }

    private boolean isReached() {
        return offset >= 0;
    }

    @Override
    public int compareTo(CutPosition other) {
        int bySegment = Long.compare(segment, other.segment);
        return bySegment != 0 ? bySegment : Long.compare(offset, other.offset);
    }
}
