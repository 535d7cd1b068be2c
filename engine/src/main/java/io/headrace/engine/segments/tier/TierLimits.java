/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.ExtentList;

/**
 * Size and concurrency limits for a partition's use of long-term storage.
 *
 * @param batchBytes the maximum size of one write, unless a single extent is larger
 * @param bytesInFlight the total in-flight bytes above which no flush is started
 * @param rolloverBytes the chunk size, unless a segment requests its own (minimum 1 MiB); at most
 *     {@link ExtentList#MAX_CHUNK_BYTES}
 * @param inFlight the maximum number of concurrent flushes, at least 1
 * @param openChunks the maximum number of chunks that stay open for writing
 * @param idleMillis the time without writes after which a chunk is sealed
 * @param minChunksPerMerge the number of consecutive small chunks that triggers a merge, at least 2
 */
public record TierLimits(
        int batchBytes,
        long bytesInFlight,
        int rolloverBytes,
        int inFlight,
        int openChunks,
        long idleMillis,
        int minChunksPerMerge) {

    public static final TierLimits DEFAULT = new TierLimits(16 << 20, 48L << 20, 128 << 20, 8, 64, 60_000, 8);

    private static final int MAX_MERGE_FACTOR = 8;

    public TierLimits {
        if (batchBytes < 1 || bytesInFlight < 1 || idleMillis < 0) {
            throw new IllegalArgumentException(
                    "batchBytes and bytesInFlight must be positive and idleMillis non-negative, got " + batchBytes
                            + ", " + bytesInFlight + " and " + idleMillis);
        }
        if (minChunksPerMerge < 2) {
            throw new IllegalArgumentException("minChunksPerMerge must be at least 2, got " + minChunksPerMerge);
        }
        if (rolloverBytes < 1 || rolloverBytes > ExtentList.MAX_CHUNK_BYTES || inFlight < 1 || openChunks < 0) {
            throw new IllegalArgumentException("rolloverBytes must be between 1 and " + ExtentList.MAX_CHUNK_BYTES
                    + ", inFlight positive and openChunks non-negative, got " + rolloverBytes + ", " + inFlight
                    + " and "
                    + openChunks);
        }
    }

    /** Returns a copy with the given open chunk limit. */
    public TierLimits withOpenChunks(int openChunks) {
        return new TierLimits(
                batchBytes, bytesInFlight, rolloverBytes, inFlight, openChunks, idleMillis, minChunksPerMerge);
    }

    /** Returns the maximum number of source chunks in one join. */
    int maxChunksPerMerge() {
        return MAX_MERGE_FACTOR * minChunksPerMerge;
    }
}
