/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;

/**
 * Controls when a partition flushes data to long-term storage.
 *
 * @param retainInLog whether data stays in the log until the space is needed ({@link Turn#reclaimBelow}). Used when the
 *     log and the storage share a disk, since much data is deleted before then. In this mode, age is ignored and size
 *     applies only when the log is nearly full
 * @param flushBytes the unflushed size at which a segment is flushed
 * @param flushMillis the data age at which a segment is flushed; heavy appends to other segments trigger the flush
 *     sooner
 * @param pressureBytes the total unflushed size, including 256 bytes per piece, at which data is flushed regardless of
 *     age
 */
public record TierOptions(
        boolean retainInLog, int flushBytes, long flushMillis, long pressureBytes, TierLimits limits) {
    /** Flush delay multiplier for transaction and transient segments, most of which are merged or deleted first. */
    private static final int DELAY_FACTOR = 12;

    /** Creates options that flush promptly, for storage that does not share a disk with the log. */
    public TierOptions(int flushBytes, long flushMillis, long pressureBytes, TierLimits limits) {
        this(false, flushBytes, flushMillis, pressureBytes, limits);
    }

    public TierOptions {
        if (flushBytes < 1 || flushMillis < 0 || pressureBytes < 0) {
            throw new IllegalArgumentException(
                    "flushBytes must be positive and flushMillis and pressureBytes non-negative, got " + flushBytes
                            + ", " + flushMillis + " and " + pressureBytes);
        }
    }

    /** Returns the flush delay for transaction and transient segments, which applies regardless of their size. */
    long delayedFlushMillis() {
        return DELAY_FACTOR * flushMillis;
    }
}
