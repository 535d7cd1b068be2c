/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.nio.file.Path;

/**
 * Settings for a {@link JournalLogStore}.
 *
 * @param directory the journal directory, created if absent; must be used exclusively by this process
 * @param fileBytes the file rollover size in bytes, and thus the granularity at which space is freed; between 64 KiB
 *     and 1 GiB. A larger frame is written to a separate file
 * @param budgetBytes the journal size in bytes above which owners must move their data. This much also stays allocated
 *     on disk, unless space is low
 */
public record JournalOptions(Path directory, long fileBytes, long budgetBytes) {
    private static final long MIB = 1L << 20;
    private static final long MIN_FILE_BYTES = 64 << 10;

    public JournalOptions {
        if (fileBytes < MIN_FILE_BYTES || fileBytes > 1 << 30 || budgetBytes < 0) {
            throw new IllegalArgumentException(
                    "fileBytes must be between 64 KiB and 1 GiB and budgetBytes must not be negative, got " + fileBytes
                            + " and " + budgetBytes);
        }
    }

    /** Creates options with a file size derived from the budget. */
    public static JournalOptions of(Path directory, long budgetBytes) {
        return new JournalOptions(directory, fileBytes(budgetBytes), budgetBytes);
    }

    /** Returns the file size in bytes for a budget: 64 MiB, or less if the budget is small. */
    public static long fileBytes(long budgetBytes) {
        return Math.max(2 * MIB, Math.min(64 * MIB, budgetBytes / 16));
    }
}
