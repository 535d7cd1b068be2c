/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

/**
 * Estimates how many ledger entries to read for a given byte limit, based on the average entry size. The estimate
 * starts small and is capped at twice the number of entries that fit previously, because large entries may be clustered
 * in a ledger of mostly small ones.
 */
final class ReadBatchSizer {
    private static final int MAX_ENTRIES = 512;

    /** A batch that compresses far better than the rest of its ledger must not reduce the next one to a single entry. */
    private static final double MAX_EXPANSION = 8;

    private long fittingEntries = 1;
    private double expansion = 1;

    /**
     * Returns the number of entries to request next.
     *
     * @param averageBytes the ledger's average entry size, as stored
     */
    long next(long averageBytes, int maxBytes) {
        return Math.max(
                1,
                Math.min(
                        Math.min(MAX_ENTRIES, 2 * fittingEntries),
                        maxBytes / Math.max(1, Math.round(averageBytes * expansion))));
    }

    /**
     * Records that {@code count} of {@code read} entries fit within the byte limit.
     *
     * @param expansion their ratio of uncompressed to stored bytes
     */
    void recordUsage(long count, long read, double expansion) {
        this.expansion = Math.min(expansion, MAX_EXPANSION);
        // If all entries fit, the limit may not have been reached, so do not lower the estimate.
        fittingEntries = count < read ? count : Math.max(fittingEntries, count);
    }
}
