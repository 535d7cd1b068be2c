/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.partition;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.PartitionBudgets;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.segments.SegmentMemoryLimits;
import io.headrace.engine.streams.api.StreamsBudgets;
import io.headrace.server.Server;
import io.headrace.server.settings.Settings;

/** Sizes the budgets that a server's open partitions share. Each call creates new budgets. */
public final class PartitionMemory {
    private static final long MIB = 1L << 20;

    /** The amount of log that has to be replayed, across all partitions, after this server fails. */
    private static final long REPLAY_BYTES = 512 * MIB;

    /**
     * The local journal and the bookies write frames while they sync earlier ones, and larger syncs cost less per byte.
     */
    private static final int FRAMES_IN_FLIGHT = 16;

    private PartitionMemory() {}

    /**
     * Creates the options for all partitions. Two thirds of the cache memory hold the newest frames and one sixth holds
     * log reads; the rest is for long-term storage reads. Changed rows get an eighth of the heap, and can take four
     * times as much while the disk lags.
     *
     * @param soleOwner see {@link PartitionOptions#soleOwner}
     */
    public static PartitionOptions options(Settings settings, boolean soleOwner) {
        long cache = Server.cacheBytes(settings);
        long tail = tailCacheBytes(settings);
        long read = cache / 6;
        long rows = Runtime.getRuntime().maxMemory() / 8;
        PartitionOptions defaults = PartitionOptions.DEFAULT;
        return new PartitionOptions(
                FRAMES_IN_FLIGHT,
                tail,
                new PartitionBudgets(
                        new NodeBudget(tail), new NodeBudget(read), new NodeBudget(REPLAY_BYTES), new NodeBudget(rows)),
                read,
                defaults.checkpointBytes(),
                defaults.checkpointFrames(),
                Math.min(defaults.checkpointRowBytes(), rows),
                defaults.checkpointMillis(),
                soleOwner);
    }

    /** Returns the memory for the newest frames of all partitions, in bytes. */
    public static long tailCacheBytes(Settings settings) {
        return Server.cacheBytes(settings) / 3 * 2;
    }

    /** Creates the heap limits for segments. */
    static SegmentMemoryLimits segmentMemory() {
        return SegmentMemoryLimits.sharing(Runtime.getRuntime().maxMemory());
    }

    /** Creates the budgets for metadata: half of the heap for resident state, and a sixteenth for idle streams. */
    static StreamsBudgets streamsHeap() {
        return StreamsBudgets.of(Runtime.getRuntime().maxMemory() / 2);
    }
}
