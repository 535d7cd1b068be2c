/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.DamagedRange;
import java.util.List;

/**
 * The tiering status of a partition.
 *
 * @param logBytes the number of unflushed bytes, including inline data that awaits a checkpoint in a cluster
 * @param backlogBytes the unflushed bytes plus 256 per piece, so that a limit on this value also bounds the piece count
 * @param waitingMillis the age of the oldest unflushed data tracked by this owner
 * @param chunks the number of chunks, including incomplete copies and those pending deletion
 * @param inlineBytes the size of the data in rows
 * @param isDeleting whether unused chunks may still await deletion
 * @param hits the number of chunk reads that this owner served from the cache
 * @param misses the number of chunk reads that waited for the storage
 * @param problem a human-readable reason why data cannot be flushed, or an empty string
 * @param damage the known damaged ranges, including skipped ones
 */
public record TierStatus(
        State state,
        long logBytes,
        long backlogBytes,
        long waitingMillis,
        FlushProgress progress,
        int chunks,
        long inlineBytes,
        boolean isDeleting,
        long hits,
        long misses,
        String problem,
        List<DamagedRange> damage) {

    /** The health of long-term storage as seen by the partition. */
    public enum State {
        /** The storage has not responded yet. */
        STARTING,
        /** Data is being flushed normally. */
        RUNNING,
        /** Storage calls are failing and being retried. */
        FAILING,
        /**
         * The configured storage is not the one that holds the chunks. Reads and writes are disabled until a restart.
         */
        WRONG_STORAGE
    }

    public static final TierStatus NEW =
            new TierStatus(State.STARTING, 0, 0, 0, FlushProgress.NONE, 0, 0, true, 0, 0, "", List.of());
}
