/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.KeyRange;
import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TimeWindow;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.format.Watermark;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes the time window of a stream position. The last watermark before the position provides the lower bound, and
 * the first one after it the upper bound. A watermark that precedes the position in some segments and follows it in
 * others is used as the upper bound only if no better one exists.
 */
public final class TimeWindowResolver {

    /** The location of a position relative to a watermark. */
    enum Side {
        BEFORE,
        UNDECIDED,
        AFTER
    }

    private final SortedMap<Long, SegmentPosition> positions;
    private @Nullable Watermark previous;
    private @Nullable Watermark next;
    private boolean isUpperBoundFinal;

    private TimeWindowResolver(SortedMap<Long, SegmentPosition> positions) {
        this.positions = positions;
    }

    /** Computes the time window at {@code position}. Must be called on the event loop. */
    public static Future<TimeWindow> at(LoopResources resources, StreamName stream, Position position) {
        TimeWindowResolver search = new TimeWindowResolver(StartPositionResolver.positionsIn(position, stream));
        return WatermarkReader.forEach(resources, stream, search::onWatermark).map(read -> search.window());
    }

    private void onWatermark(Watermark mark) {
        if (isUpperBoundFinal) {
            return;
        }
        Side side = compare(positions, mark.offsets());
        if (side == Side.AFTER && next == null) {
            previous = mark;
        } else {
            next = mark;
            isUpperBoundFinal = side == Side.BEFORE;
        }
    }

    private TimeWindow window() {
        return new TimeWindow(
                Optional.ofNullable(previous).map(mark -> Instant.ofEpochMilli(mark.lowerMillis())),
                Optional.ofNullable(next).map(mark -> Instant.ofEpochMilli(mark.upperMillis())));
    }

    /**
     * Compares a position with a watermark, using segments with overlapping key ranges. A position exactly at the
     * watermark is treated as after it.
     */
    static Side compare(Map<Long, SegmentPosition> positions, Map<StreamSegment, Long> mark) {
        boolean before = false;
        boolean after = false;
        for (Map.Entry<Long, SegmentPosition> entry : positions.entrySet()) {
            for (Map.Entry<StreamSegment, Long> other : mark.entrySet()) {
                if (overlaps(entry.getKey(), entry.getValue().range(), other.getKey(), mark)) {
                    int order = compare(
                            entry.getKey(),
                            entry.getValue().offset(),
                            other.getKey().id(),
                            other.getValue());
                    before |= order < 0;
                    after |= order > 0;
                }
            }
        }
        if (before) {
            return after ? Side.UNDECIDED : Side.BEFORE;
        }
        return Side.AFTER;
    }

    /**
     * Returns whether a segment's key range overlaps that of a watermark segment. A segment with an unknown range, as
     * at the start of a stream, overlaps only itself if the watermark contains it, and all of the watermark's segments
     * otherwise.
     */
    private static boolean overlaps(
            long segment, Optional<KeyRange> range, StreamSegment other, Map<StreamSegment, Long> mark) {
        if (range.isEmpty()) {
            return segment == other.id() || mark.keySet().stream().noneMatch(known -> known.id() == segment);
        }
        Optional<KeyRange> otherRange = SegmentOperations.range(other);
        return otherRange.isEmpty()
                || (range.get().low() < otherRange.get().high()
                        && otherRange.get().low() < range.get().high());
    }

    /** Compares by segment ID, then by offset. A negative offset denotes the end of a segment. */
    private static int compare(long segment, long offset, long otherSegment, long otherOffset) {
        return segment != otherSegment
                ? Long.compare(segment, otherSegment)
                : Long.compareUnsigned(offset, otherOffset);
    }
}
