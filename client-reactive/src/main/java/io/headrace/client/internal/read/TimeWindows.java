/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.KeyRange;
import io.headrace.client.Position;
import io.headrace.client.Position.Place;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TimeWindow;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.Segments;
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
public final class TimeWindows {

    /** The location of a position relative to a watermark. */
    enum Side {
        BEFORE,
        UNDECIDED,
        AFTER
    }

    private final SortedMap<Long, Place> places;
    private @Nullable Watermark passed;
    private @Nullable Watermark next;
    private boolean ahead;

    private TimeWindows(SortedMap<Long, Place> places) {
        this.places = places;
    }

    /** Computes the time window at {@code position}. Must be called on the event loop. */
    public static Future<TimeWindow> at(Resources resources, StreamName stream, Position position) {
        TimeWindows search = new TimeWindows(StartPlaces.placesOf(position, stream));
        return WatermarkReader.each(resources, stream, search::look).map(read -> search.window());
    }

    private void look(Watermark mark) {
        if (ahead) {
            return;
        }
        Side side = compare(places, mark.offsets());
        if (side == Side.AFTER && next == null) {
            passed = mark;
        } else {
            next = mark;
            ahead = side == Side.BEFORE;
        }
    }

    private TimeWindow window() {
        return new TimeWindow(
                Optional.ofNullable(passed).map(mark -> Instant.ofEpochMilli(mark.lowerMillis())),
                Optional.ofNullable(next).map(mark -> Instant.ofEpochMilli(mark.upperMillis())));
    }

    /**
     * Compares a position with a watermark, using segments with overlapping key ranges. A position exactly at the
     * watermark is treated as after it.
     */
    static Side compare(Map<Long, Place> places, Map<StreamSegment, Long> mark) {
        boolean before = false;
        boolean after = false;
        for (Map.Entry<Long, Place> place : places.entrySet()) {
            for (Map.Entry<StreamSegment, Long> other : mark.entrySet()) {
                if (share(place.getKey(), place.getValue().range(), other.getKey(), mark)) {
                    int order = compare(
                            place.getKey(),
                            place.getValue().offset(),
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
    private static boolean share(
            long segment, Optional<KeyRange> range, StreamSegment other, Map<StreamSegment, Long> mark) {
        if (range.isEmpty()) {
            return segment == other.id() || mark.keySet().stream().noneMatch(known -> known.id() == segment);
        }
        Optional<KeyRange> others = Segments.range(other);
        return others.isEmpty()
                || (range.get().low() < others.get().high()
                        && others.get().low() < range.get().high());
    }

    /** Compares by segment ID, then by offset. A negative offset denotes the end of a segment. */
    private static int compare(long segment, long offset, long otherSegment, long otherOffset) {
        return segment != otherSegment
                ? Long.compare(segment, otherSegment)
                : Long.compareUnsigned(offset, otherOffset);
    }
}
