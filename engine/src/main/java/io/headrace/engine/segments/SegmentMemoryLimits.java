/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * Heap limits for the segments of one partition, in bytes.
 *
 * @param idleBytes the limit above which idle segments are evicted to rows
 * @param pinnedBytes the limit for bound writers, waiting reads and the segments they pin
 */
public record SegmentMemoryLimits(long idleBytes, long pinnedBytes) {
    /**
     * Holds about 32,768 idle segments, plus 53,000 segments with one writer each or one segment with 260,000 writers.
     */
    public static final SegmentMemoryLimits DEFAULT = new SegmentMemoryLimits(32L << 20, 64L << 20);

    public SegmentMemoryLimits {
        if (idleBytes < 1 || pinnedBytes < 1) {
            throw new IllegalArgumentException(
                    "segment memory limits must be positive, got " + idleBytes + " and " + pinnedBytes);
        }
    }

    /** Divides a heap evenly among partitions, using an eighth for idle segments and a quarter for pinned ones. */
    public static SegmentMemoryLimits perPartition(long heapBytes, int partitions) {
        return new SegmentMemoryLimits(
                Math.max(1, heapBytes / 8 / partitions), Math.max(1, heapBytes / 4 / partitions));
    }

    /** Returns limits that fit the given number of typically sized idle segments. Intended for tests. */
    public static SegmentMemoryLimits ofIdle(int segments) {
        return new SegmentMemoryLimits(segments * SegmentCache.SEGMENT_BYTES, DEFAULT.pinnedBytes);
    }
}
