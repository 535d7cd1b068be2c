/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;

/**
 * The contents of a journal's {@code format} file.
 *
 * @param identity a random ID that is never exposed to clients
 * @param firstMasked the oldest file whose entries have a masked {@link #tag}; earlier files use version 1
 * @param isCurrent whether the file has the latest version
 */
record JournalFormat(long identity, long firstMasked, boolean isCurrent) {
    static final String FILE = "format";

    private static final String VERSION_1 = "headrace journal 1";
    private static final String VERSION_2 = "headrace journal 2";

    /** Has the layout of version 2, but excludes servers that would overwrite files shared with long-term storage. */
    private static final String VERSION_3 = "headrace journal 3";

    private static final String IDENTITY = "identity ";
    private static final String FIRST_MASKED = "first-masked ";

    /** Creates the format for a new journal, with a random identity. */
    static JournalFormat random() {
        return new JournalFormat(new SecureRandom().nextLong(), 1, true);
    }

    /**
     * Reads the format file.
     *
     * @throws CorruptJournalException if the file is corrupt or has a newer version
     */
    static JournalFormat read(JournalDirectory directory) throws IOException {
        List<String> lines = ChecksummedTextFile.read(directory, FILE).lines().toList();
        String version = lines.isEmpty() ? "" : lines.get(0);
        if (!List.of(VERSION_1, VERSION_2, VERSION_3).contains(version)) {
            throw new CorruptJournalException(directory + " was written by another version of Headrace (\"" + version
                    + "\"); use that version or a newer one");
        }
        return new JournalFormat(
                Long.parseUnsignedLong(lines.get(1).substring(IDENTITY.length()), 16),
                version.equals(VERSION_1)
                        ? Long.MAX_VALUE
                        : Long.parseLong(lines.get(2).substring(FIRST_MASKED.length())),
                version.equals(VERSION_3));
    }

    /** Returns the latest format for a journal whose newest file has the given number. */
    JournalFormat upgrade(long lastFile) {
        return new JournalFormat(identity, firstMasked == Long.MAX_VALUE ? lastFile + 1 : firstMasked, true);
    }

    /** Durably writes the format file in the latest version. */
    void write(JournalDirectory directory) throws IOException {
        ChecksummedTextFile.write(
                directory,
                FILE,
                VERSION_3 + "\n" + IDENTITY + Long.toHexString(identity) + "\n" + FIRST_MASKED + firstMasked + "\n");
    }

    /**
     * Returns the tag that distinguishes a file's entries from stale data left by its previous use. Stale data consists
     * mostly of client-controlled event bytes, so the tag must be unguessable.
     */
    long tag(long file) {
        return file < firstMasked ? file : file ^ identity;
    }
}
