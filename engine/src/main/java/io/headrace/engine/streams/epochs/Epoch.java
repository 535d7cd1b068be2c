/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.SegmentRange;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The set of segments that covers a stream's key space during one period.
 *
 * @param number the epoch number, consecutive from 0
 * @param reference the epoch that this one duplicates, or its own number if it is not a duplicate
 * @param createdMillis the creation time, strictly later than that of the previous epoch
 * @param segments the segments, sorted by key and covering [0, 1) without overlap
 */
public record Epoch(int number, int reference, long createdMillis, List<SegmentRange> segments) {

    public Epoch {
        segments = segments.stream()
                .sorted(Comparator.comparingDouble(SegmentRange::low))
                .toList();
    }

    public boolean contains(long segmentId) {
        return find(segmentId) != null;
    }

    @Nullable
    public SegmentRange find(long segmentId) {
        for (SegmentRange segment : segments) {
            if (segment.id() == segmentId) {
                return segment;
            }
        }
        return null;
    }

    /**
     * Returns the segments with {@code epoch} instead of the creation epoch in their IDs, as used by transactions in
     * that epoch.
     */
    public List<SegmentRange> renumbered(int epoch) {
        return segments.stream()
                .map(s -> new SegmentRange(SegmentName.id(epoch, SegmentName.numberOf(s.id())), s.low(), s.high()))
                .toList();
    }
}
