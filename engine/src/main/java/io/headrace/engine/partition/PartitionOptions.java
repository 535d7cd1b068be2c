/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

/**
 * Limits and checkpoint thresholds for one partition.
 *
 * @param maxFramesInFlight the maximum number of unacknowledged frames, 1 to 1,024. At this limit, the open frame
 *     keeps accumulating records
 * @param tailCacheBytes memory for this owner's newest frames, at least two slabs of {@link FrameCache#SLAB_BYTES}
 * @param budgets the node's budgets, which lower this partition's byte limits while other partitions use them
 * @param readCacheBytes memory for older frames read back from the log
 * @param checkpointBytes the number of logged bytes that triggers a checkpoint
 * @param checkpointFrames the number of logged frames that triggers a checkpoint
 * @param checkpointRowBytes the heap usage of changed rows that triggers a checkpoint
 * @param checkpointMillis the interval after which a checkpoint is taken regardless of the amount logged, at least 1
 * @param soleOwner true if no other process can take over the partition while this one is running, for example because
 *     the storage is locked. Stale owners are then impossible, and {@link Turn#replyConfirmed} has no overhead
 */
public record PartitionOptions(
        int maxFramesInFlight,
        long tailCacheBytes,
        PartitionBudgets budgets,
        long readCacheBytes,
        long checkpointBytes,
        long checkpointFrames,
        long checkpointRowBytes,
        long checkpointMillis,
        boolean soleOwner) {

    /** Defaults for a node with a few partitions and 1 GiB of direct memory. */
    public static final PartitionOptions DEFAULT = new PartitionOptions(4, 48L << 20, 24L << 20, 96L << 20, 50_000);

    private static final long DEFAULT_CHECKPOINT_ROW_BYTES = 24L << 20;

    /**
     * Default checkpoint interval. Writers may be waiting for log space, which is freed two checkpoints after the data
     * has been moved.
     */
    private static final long DEFAULT_CHECKPOINT_MILLIS = 2 * 60_000L;

    /**
     * Creates options for a partition that another process may take over at any time, with the default row threshold
     * and checkpoint interval.
     */
    public PartitionOptions(
            int maxFramesInFlight,
            long tailCacheBytes,
            long readCacheBytes,
            long checkpointBytes,
            long checkpointFrames) {
        this(
                maxFramesInFlight,
                tailCacheBytes,
                PartitionBudgets.UNLIMITED,
                readCacheBytes,
                checkpointBytes,
                checkpointFrames,
                DEFAULT_CHECKPOINT_ROW_BYTES,
                DEFAULT_CHECKPOINT_MILLIS,
                false);
    }

    public PartitionOptions {
        if (maxFramesInFlight < 1 || maxFramesInFlight > 1024) {
            throw new IllegalArgumentException(
                    "maxFramesInFlight must be between 1 and 1024, got " + maxFramesInFlight);
        }
        if (tailCacheBytes < 2L * FrameCache.SLAB_BYTES) {
            throw new IllegalArgumentException(
                    "tailCacheBytes must be at least " + 2L * FrameCache.SLAB_BYTES + ", got " + tailCacheBytes);
        }
        if (readCacheBytes < 2L * Partition.READ_AHEAD_BYTES
                || checkpointBytes < 1
                || checkpointFrames < 1
                || checkpointRowBytes < 1
                || checkpointMillis < 1) {
            throw new IllegalArgumentException(
                    "checkpoint thresholds must be positive and readCacheBytes must be at least "
                            + 2L * Partition.READ_AHEAD_BYTES);
        }
    }
}
