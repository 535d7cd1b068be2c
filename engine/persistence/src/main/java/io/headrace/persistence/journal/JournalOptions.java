/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.nio.file.Path;

/**
 * Settings of a {@link JournalLogStore}.
 *
 * @param directory where all files are; created if absent. In use by this process alone
 * @param fileBytes size at which a journal file ends, in bytes: the unit in which space is freed. 64 KiB to 1 GiB; a larger frame has a file to itself
 * @param budgetBytes size up to which the journal grows before it asks owners to move their data, in bytes. So much stays
 *     allocated on the disk, too, unless that is short of space
 */
public record JournalOptions(Path directory, long fileBytes, long budgetBytes) {
    private static final long MIB = 1L << 20;
    private static final long MIN_FILE_BYTES = 64 << 10;

    public JournalOptions {
        if (fileBytes < MIN_FILE_BYTES || fileBytes > 1 << 30 || budgetBytes < 0) {
            throw new IllegalArgumentException("fileBytes must be 64 KiB to 1 GiB, budgetBytes at least 0");
        }
    }

    /** With files of the size that suits the budget. */
    public static JournalOptions in(Path directory, long budgetBytes) {
        return new JournalOptions(directory, fileBytes(budgetBytes), budgetBytes);
    }

    /** The size of files that suits a budget, in bytes: 64 MiB, or less for a small one. */
    public static long fileBytes(long budgetBytes) {
        return Math.max(2 * MIB, Math.min(64 * MIB, budgetBytes / 16));
    }
}
