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
 * @param tableChangeBudget the node's budget for the recently changed keys of tables
 */
public record SegmentMemoryLimits(
        long idleBytes,
        long pinnedBytes,
        NodeBudget idleBudget,
        NodeBudget pinnedBudget,
        NodeBudget tableChangeBudget) {
    /** Holds about 165,000 changes of 32-byte keys. */
    private static final long MAX_TABLE_CHANGE_BYTES = 8L << 20;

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
        this(idleBytes, pinnedBytes, NodeBudget.UNLIMITED, NodeBudget.UNLIMITED, NodeBudget.UNLIMITED);
    }

    /** Creates limits for partitions that share a heap: 1/8 for idle segments, 1/4 for pinned ones, 1/32 for table changes. */
    public static SegmentMemoryLimits sharing(long heapBytes) {
        long idle = heapBytes / 8;
        long pinned = heapBytes / 4;
        return new SegmentMemoryLimits(
                idle, pinned, new NodeBudget(idle), new NodeBudget(pinned), new NodeBudget(heapBytes / 32));
    }

    /** Returns limits that fit the given number of typically sized idle segments. Intended for tests. */
    public static SegmentMemoryLimits ofIdle(int segments) {
        return new SegmentMemoryLimits(segments * SegmentCache.SEGMENT_BYTES, DEFAULT.pinnedBytes);
    }

    NodeBudget.Share newTableChangeShare() {
        return tableChangeBudget.newShare(Math.min(idleBytes, MAX_TABLE_CHANGE_BYTES));
    }
}
