/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.LogException;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;

/**
 * The contents of a journal's {@code format} file.
 *
 * @param identity a random ID that is never exposed to clients
 */
record JournalFormat(long identity) {
    static final String FILE = "format";

    private static final String VERSION = "headrace journal 3";
    private static final List<String> OLDER_VERSIONS = List.of("headrace journal 1", "headrace journal 2");
    private static final String IDENTITY = "identity ";

    /** This line has another number in a journal that was upgraded from version 1. */
    private static final String FIRST_MASKED = "first-masked 1";

    /** Creates the format for a new journal, with a random identity. */
    static JournalFormat random() {
        return new JournalFormat(new SecureRandom().nextLong());
    }

    /**
     * Reads the format file.
     *
     * @throws CorruptJournalException if the file is corrupt
     * @throws LogException if the journal has an older or newer format
     */
    static JournalFormat read(JournalDirectory directory) throws IOException {
        List<String> lines = ChecksummedTextFile.read(directory, FILE).lines().toList();
        String version = lines.isEmpty() ? "" : lines.get(0);
        if (!version.equals(VERSION) && !OLDER_VERSIONS.contains(version)) {
            throw LogException.newerFormat(directory + " has unsupported version \"" + version + "\"");
        }
        if (!version.equals(VERSION) || !lines.get(2).equals(FIRST_MASKED)) {
            throw LogException.olderFormat(directory.toString());
        }
        return new JournalFormat(Long.parseUnsignedLong(lines.get(1).substring(IDENTITY.length()), 16));
    }

    /** Durably writes the format file. */
    void write(JournalDirectory directory) throws IOException {
        ChecksummedTextFile.write(
                directory, FILE, VERSION + "\n" + IDENTITY + Long.toHexString(identity) + "\n" + FIRST_MASKED + "\n");
    }

    /**
     * Returns the tag that distinguishes a file's entries from stale data left by its previous use. Stale data consists
     * mostly of client-controlled event bytes, so the tag must be unguessable.
     */
    long tag(long file) {
        return file ^ identity;
    }
}
