/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

/**
 * A segment and its key range.
 *
 * @param id the creation epoch in the upper 32 bits and the segment number in the lower 32 bits; -1 if not yet assigned
 * @param low the lower bound, inclusive
 * @param high the upper bound, exclusive; 1.0 is the end of the key space
 */
public record SegmentRange(long id, double low, double high) {

    /** Creates a key range for a segment that does not exist yet. */
    public static SegmentRange withoutId(double low, double high) {
        return new SegmentRange(-1, low, high);
    }

    /** Returns whether the key ranges overlap. Adjacent ranges do not. */
    public boolean overlaps(SegmentRange other) {
        return low < other.high && other.low < high;
    }
}
