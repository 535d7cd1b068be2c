/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

/**
 * Limits for the segment data that a partition stores in rows, in bytes.
 *
 * @param flushBytes the unflushed size below which a segment is flushed to a row; at most 64 KiB
 * @param segmentBytes the inline size at which a segment's rows are replaced with a chunk
 * @param partitionBytes the limit for all segments, or 0 to flush only to chunks
 */
public record InlineLimits(int flushBytes, int segmentBytes, long partitionBytes) {
    /** Ensures that packed pieces fit in one record. */
    private static final int MAX_FLUSH_BYTES = 64 << 10;

    public InlineLimits {
        if (flushBytes < 1 || flushBytes > MAX_FLUSH_BYTES || segmentBytes < 1 || partitionBytes < 0) {
            throw new IllegalArgumentException("flushBytes must be between 1 and " + MAX_FLUSH_BYTES
                    + ", segmentBytes positive and partitionBytes non-negative, got " + flushBytes + ", " + segmentBytes
                    + " and " + partitionBytes);
        }
    }

    /** Returns the default limits for a partition that may store the given number of bytes. */
    public static InlineLimits of(long partitionBytes) {
        return new InlineLimits(16 << 10, 256 << 10, partitionBytes);
    }

    /** Returns the total size above which the largest segments are spilled, so that there is room for new data. */
    long pressureBytes() {
        return partitionBytes - partitionBytes / 8;
    }
}
