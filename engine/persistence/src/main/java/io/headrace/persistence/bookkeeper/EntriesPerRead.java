/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

/**
 * Decides how many entries to read from a ledger to get a given number of bytes. It goes by the ledger's average entry
 * size, but starts small and asks for at most twice as many entries as fitted the last time, because large entries may
 * stand together in a ledger of small ones.
 */
final class EntriesPerRead {
    private static final int MAX = 512;

    private long useful = 1;

    /** @param averageBytes size of the ledger's entries */
    long next(long averageBytes, int maxBytes) {
        return Math.max(1, Math.min(Math.min(MAX, 2 * useful), maxBytes / Math.max(1, averageBytes)));
    }

    /** Records that {@code count} of {@code read} entries fitted into the bytes that were wanted. */
    void used(long count, long read) {
        // If all fitted, there may have been room for more.
        useful = count < read ? count : Math.max(useful, count);
    }
}
