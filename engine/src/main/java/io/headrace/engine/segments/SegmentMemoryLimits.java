/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.NodeBudget;

/**
 * Heap limits for the segments of one partition, in bytes.
 *
 * @param idleBytes the limit above which idle segments are evicted to rows
 * @param pinnedBytes the limit for bound writers, waiting reads and the segments they pin
 * @param idleBudget the node's budget for idle segments
 * @param pinnedBudget the node's budget for bound writers, waiting reads and the segments they pin
 */
public record SegmentMemoryLimits(long idleBytes, long pinnedBytes, NodeBudget idleBudget, NodeBudget pinnedBudget) {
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

    /** Creates limits that do not depend on other partitions. */
    public SegmentMemoryLimits(long idleBytes, long pinnedBytes) {
        this(idleBytes, pinnedBytes, NodeBudget.UNLIMITED, NodeBudget.UNLIMITED);
    }

    /** Creates limits for partitions that share an eighth of a heap for idle segments and a quarter for pinned ones. */
    public static SegmentMemoryLimits sharing(long heapBytes) {
        long idle = heapBytes / 8;
        long pinned = heapBytes / 4;
        return new SegmentMemoryLimits(idle, pinned, new NodeBudget(idle), new NodeBudget(pinned));
    }

    /** Returns limits that fit the given number of typically sized idle segments. Intended for tests. */
    public static SegmentMemoryLimits ofIdle(int segments) {
        return new SegmentMemoryLimits(segments * SegmentCache.SEGMENT_BYTES, DEFAULT.pinnedBytes);
    }
}
