/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import io.headrace.engine.streams.api.StreamCut;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes the lower bound of several cuts: the earliest {@link CutPosition} for each routing key. The result is itself
 * a cut, so each segment gets the lowest offset among its keys. A pure function.
 */
public final class LowerBound {

    private LowerBound() {}

    /** Returns the lower bound, or null if {@code cuts} is empty. All cuts must be valid in the given history. */
    public static @Nullable StreamCut of(EpochGraph graph, Collection<StreamCut> cuts) {
        KeySpace<CutPosition> lowest = null;
        for (StreamCut cut : cuts) {
            KeySpace<CutPosition> positions = CutPosition.all(graph, cut);
            lowest = lowest == null ? positions : lowest.combine(positions, LowerBound::lower);
        }
        if (lowest == null) {
            return null;
        }
        // Treat keys that a cut does not cover as entirely unread.
        KeySpace<CutPosition> beginning = CutPosition.all(graph, StreamCuts.beginning(graph));
        lowest =
                lowest.combine(beginning, (position, first) -> position.equals(CutPosition.UNKNOWN) ? first : position);
        Map<Long, Long> offsets = new TreeMap<>();
        for (CutPosition position : lowest.values(0, 1)) {
            offsets.merge(position.segment(), position.offset(), Math::min);
        }
        StreamCut bound = StreamCut.of(offsets);
        return StreamCuts.isValid(graph, bound) ? bound : StreamCuts.beginning(graph);
    }

    private static CutPosition lower(CutPosition one, CutPosition two) {
        return one.compareTo(two) <= 0 ? one : two;
    }
}
