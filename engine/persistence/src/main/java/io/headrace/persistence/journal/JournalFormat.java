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
 * @param isCurrent false for version 3. Version 4 has the same journal files, but keeps Headrace 0.3.0 from starting, which
 *     would report compressed and self-describing chunks as damaged
 */
record JournalFormat(long identity, boolean isCurrent) {
    static final String FILE = "format";

    private static final String VERSION = "headrace journal 4";
    private static final String BASELINE_VERSION = "headrace journal 3";
    private static final List<String> OLDER_VERSIONS = List.of("headrace journal 1", "headrace journal 2");
    private static final String IDENTITY = "identity ";

    /** This line has another number in a journal that was upgraded from version 1. */
    private static final String FIRST_MASKED = "first-masked 1";

    /** Creates the format for a new journal, with a random identity. */
    static JournalFormat random() {
        return new JournalFormat(new SecureRandom().nextLong(), true);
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
        boolean isSupported = version.equals(VERSION) || version.equals(BASELINE_VERSION);
        if (!isSupported && !OLDER_VERSIONS.contains(version)) {
            throw LogException.newerFormat(directory + " has unsupported version \"" + version + "\"");
        }
        if (!isSupported || !lines.get(2).equals(FIRST_MASKED)) {
            throw LogException.olderFormat(directory.toString());
        }
        return new JournalFormat(
                Long.parseUnsignedLong(lines.get(1).substring(IDENTITY.length()), 16), version.equals(VERSION));
    }

    /** Durably writes the format file in the current version. */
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
