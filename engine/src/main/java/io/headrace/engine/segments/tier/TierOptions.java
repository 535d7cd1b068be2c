/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

/**
 * Controls when a partition flushes data to long-term storage.
 *
 * @param flushBytes the unflushed size at which a segment is flushed
 * @param flushMillis the data age at which a segment is flushed; heavy appends to other segments trigger the flush
 *     sooner
 * @param pressureBytes the total unflushed size, including 256 bytes per piece, at which data is flushed regardless of
 *     age
 */
public record TierOptions(int flushBytes, long flushMillis, long pressureBytes, TierLimits limits) {
    /** Flush delay multiplier for transaction and transient segments, most of which are merged or deleted first. */
    private static final int DELAY_FACTOR = 12;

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
