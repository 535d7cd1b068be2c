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
 */
record JournalFormat(long identity, long firstMasked) {
    static final String FILE = "format";

    private static final String VERSION_1 = "headrace journal 1";
    private static final String VERSION_2 = "headrace journal 2";
    private static final String IDENTITY = "identity ";
    private static final String FIRST_MASKED = "first-masked ";

    /** Creates the format for a new journal, with a random identity. */
    static JournalFormat random() {
        return new JournalFormat(new SecureRandom().nextLong(), 1);
    }

    /**
     * Reads the format file.
     *
     * @throws CorruptJournalException if the file is corrupt or has a newer version
     */
    static JournalFormat read(JournalDirectory directory) throws IOException {
        List<String> lines = ChecksummedTextFile.read(directory, FILE).lines().toList();
        String version = lines.isEmpty() ? "" : lines.get(0);
        if (!version.equals(VERSION_1) && !version.equals(VERSION_2)) {
            throw new CorruptJournalException(directory + " was written by another version of Headrace (\"" + version
                    + "\"); use that version or a newer one");
        }
        return new JournalFormat(
                Long.parseUnsignedLong(lines.get(1).substring(IDENTITY.length()), 16),
                version.equals(VERSION_1)
                        ? Long.MAX_VALUE
                        : Long.parseLong(lines.get(2).substring(FIRST_MASKED.length())));
    }

    boolean isVersion1() {
        return firstMasked == Long.MAX_VALUE;
    }

    /** Durably writes the format file in the latest version. */
    void write(JournalDirectory directory) throws IOException {
        ChecksummedTextFile.write(
                directory,
                FILE,
                VERSION_2 + "\n" + IDENTITY + Long.toHexString(identity) + "\n" + FIRST_MASKED + firstMasked + "\n");
    }

    /**
     * Returns the tag that distinguishes a file's entries from stale data left by its previous use. Stale data consists
     * mostly of client-controlled event bytes, so the tag must be unguessable.
     */
    long tag(long file) {
        return file < firstMasked ? file : file ^ identity;
    }
}
