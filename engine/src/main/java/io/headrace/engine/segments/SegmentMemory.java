/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * Heap limits for the segments of one partition, in bytes.
 *
 * @param idle the limit above which idle segments are evicted to rows
 * @param tied the limit for bound writers, waiting reads and the segments they pin
 */
public record SegmentMemory(long idle, long tied) {
    /**
     * Holds about 32,768 idle segments, plus 53,000 segments with one writer each or one segment with 260,000 writers.
     */
    public static final SegmentMemory DEFAULT = new SegmentMemory(32L << 20, 64L << 20);

    public SegmentMemory {
        if (idle < 1 || tied < 1) {
            throw new IllegalArgumentException("segment memory limits must be positive, got " + idle + " and " + tied);
        }
    }

    /** Divides a heap evenly among partitions, using an eighth for idle segments and a quarter for pinned ones. */
    public static SegmentMemory share(long heapBytes, int partitions) {
        return new SegmentMemory(Math.max(1, heapBytes / 8 / partitions), Math.max(1, heapBytes / 4 / partitions));
    }

    /** Returns limits that fit the given number of typically sized idle segments. Intended for tests. */
    public static SegmentMemory ofIdle(int segments) {
        return new SegmentMemory(segments * HotSegments.SEGMENT_BYTES, DEFAULT.tied);
    }
}
