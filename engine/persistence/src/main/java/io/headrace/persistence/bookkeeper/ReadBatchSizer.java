/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

/**
 * Estimates how many ledger entries to read for a given byte limit, based on the average entry size. The estimate
 * starts small and is capped at twice the number of entries that fit previously, because large entries may be clustered
 * in a ledger of mostly small ones.
 */
final class ReadBatchSizer {
    private static final int MAX_ENTRIES = 512;

    private long fittingEntries = 1;

    /**
     * Returns the number of entries to request next.
     *
     * @param averageBytes the ledger's average entry size
     */
    long next(long averageBytes, int maxBytes) {
        return Math.max(1, Math.min(Math.min(MAX_ENTRIES, 2 * fittingEntries), maxBytes / Math.max(1, averageBytes)));
    }

    /** Records that {@code count} of {@code read} entries fit within the byte limit. */
    void recordUsage(long count, long read) {
        // If all entries fit, the limit may not have been reached, so do not lower the estimate.
        fittingEntries = count < read ? count : Math.max(fittingEntries, count);
    }
}
