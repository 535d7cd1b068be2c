/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.segments.SegmentMemoryLimits;
import io.headrace.server.StartException;
import io.headrace.server.settings.Settings;

/** Divides cache memory among a server's partitions. */
final class PartitionMemory {
    private static final long MIB = 1L << 20;

    /** The minimum per partition: two frame slabs and two read-aheads. */
    private static final long MIN_TAIL_BYTES = 8 * MIB;

    private static final long MIN_READ_BYTES = 2 * MIB;

    /**
     * Frames in flight on a standalone server. The journal writes frames while it syncs earlier ones, and larger syncs
     * cost less per byte.
     */
    private static final int JOURNAL_FRAMES_IN_FLIGHT = 16;

    private PartitionMemory() {}

    /** Returns the size of the shared block cache for long-term storage reads: one sixth of the cache memory. */
    static long blockCacheBytes(Settings settings) {
        return settings.get(Settings.CACHE_MIB) * MIB / 6;
    }

    private static long bytesPerPartition(Settings settings, PartitionCounts counts) {
        return settings.get(Settings.CACHE_MIB) * MIB / (counts.segmentsPartitions() + counts.streamsPartitions());
    }

    /**
     * Returns the limits for each partition: two thirds of its share for the tail cache and one sixth for log reads.
     * Each partition reserves a small part of the tail cache; the rest is shared among the partitions that receive
     * writes.
     *
     * @param soleOwner see {@link PartitionOptions#soleOwner}
     * @throws StartException if the cache is too small for the number of partitions
     */
    static PartitionOptions options(Settings settings, PartitionCounts counts, boolean soleOwner) {
        int partitions = counts.segmentsPartitions() + counts.streamsPartitions();
        long share = bytesPerPartition(settings, counts);
        long tail = share / 3 * 2;
        long read = share / 6;
        if (tail < MIN_TAIL_BYTES || read < MIN_READ_BYTES) {
            throw new StartException(Settings.CACHE_MIB.name() + " must be at least "
                    + partitions * MIN_TAIL_BYTES / 2 * 3 / MIB + " for the " + partitions + " partitions in "
                    + settings.get(Settings.DATA) + ", got " + settings.get(Settings.CACHE_MIB));
        }
        PartitionOptions defaults = PartitionOptions.DEFAULT;
        return new PartitionOptions(
                soleOwner ? JOURNAL_FRAMES_IN_FLIGHT : defaults.maxFramesInFlight(),
                MIN_TAIL_BYTES,
                PartitionOptions.sharedTailBudget(partitions * (tail - MIN_TAIL_BYTES), partitions),
                read,
                defaults.checkpointBytes(),
                defaults.checkpointFrames(),
                Math.min(defaults.checkpointRowBytes(), rowFlushThreshold(counts.segmentsPartitions())),
                defaults.checkpointMillis(),
                soleOwner);
    }

    /**
     * Returns the per-partition heap threshold for flushing changed rows. They can take four times as much while the
     * disk lags.
     */
    private static long rowFlushThreshold(int partitions) {
        return Math.max(MIB, Runtime.getRuntime().maxMemory() / 8 / partitions);
    }

    /** Returns the per-partition heap limits for segments. */
    static SegmentMemoryLimits segmentMemory(int partitions) {
        return SegmentMemoryLimits.perPartition(Runtime.getRuntime().maxMemory(), partitions);
    }

    /**
     * Returns the per-partition heap limit for scopes and streams. All streams partitions together get half of the
     * heap.
     */
    static long streamsHeapBytes(int partitions) {
        return Math.max(1, Runtime.getRuntime().maxMemory() / 2 / partitions);
    }
}
