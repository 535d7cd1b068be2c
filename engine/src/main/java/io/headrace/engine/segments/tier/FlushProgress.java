/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

/**
 * Shows whether flushes keep pace with appends. All values are uncompressed bytes.
 *
 * @param appendedBytes the running total of appended data
 * @param flushedBytes the running total of data written to long-term storage
 * @param waitingBytes the data that should be flushed before it is evicted, and whose write has not started
 */
public record FlushProgress(long appendedBytes, long flushedBytes, long waitingBytes) {
    public static final FlushProgress NONE = new FlushProgress(0, 0, 0);

    /** Returns the combined progress of two partitions. */
    public FlushProgress plus(FlushProgress other) {
        return new FlushProgress(
                appendedBytes + other.appendedBytes,
                flushedBytes + other.flushedBytes,
                waitingBytes + other.waitingBytes);
    }
}
