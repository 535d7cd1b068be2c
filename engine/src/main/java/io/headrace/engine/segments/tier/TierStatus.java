/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.DamagedRange;
import java.util.List;

/**
 * State of a partition's work with long-term storage.
 *
 * @param logBytes of data that is in the log only
 * @param countedBytes the same with 256 bytes more for each piece, so that a bound on it also bounds the pieces
 * @param waitingMillis age of the oldest data that waits to be moved, as far as this owner knows
 * @param chunks that the partition has, those to be deleted included
 * @param hits reads of chunks that this owner could answer from memory
 * @param misses reads of chunks that had to wait for the storage
 * @param problem what keeps data from being moved, for people; empty if nothing does
 * @param damage the known damaged ranges, including skipped ones
 */
public record TierStatus(
        State state,
        long logBytes,
        long countedBytes,
        long waitingMillis,
        int chunks,
        long hits,
        long misses,
        String problem,
        List<DamagedRange> damage) {

    /** The present state. */
    public enum State {
        /** The storage has not answered yet. */
        STARTING,
        /** Data is moved as it should be. */
        RUNNING,
        /** The storage fails; it is tried again and again. */
        FAILING,
        /** This is not the storage that the chunks are in: nothing is read or written until the next start. */
        WRONG_STORAGE,
        /** There is none: data stays in the log. */
        NONE
    }

    public static final TierStatus NEW = new TierStatus(State.STARTING, 0, 0, 0, 0, 0, 0, "", List.of());
}
