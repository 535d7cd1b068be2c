/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;

/**
 * What the file {@code format} says of a journal.
 *
 * @param identity random, and known to no client
 * @param firstMasked the oldest file whose entries have their {@link #tag} masked; those before it are of version 1
 */
record JournalFormat(long identity, long firstMasked) {
    static final String FILE = "format";

    private static final String VERSION_1 = "headrace journal 1";
    private static final String VERSION_2 = "headrace journal 2";
    private static final String IDENTITY = "identity ";
    private static final String FIRST_MASKED = "first-masked ";

    /** That of a new journal. */
    static JournalFormat random() {
        return new JournalFormat(new SecureRandom().nextLong(), 1);
    }

    /** @throws DamagedException if it is damaged, or of a newer version */
    static JournalFormat read(JournalDirectory directory) throws IOException {
        List<String> lines = TextFile.read(directory, FILE).lines().toList();
        String version = lines.isEmpty() ? "" : lines.get(0);
        if (!version.equals(VERSION_1) && !version.equals(VERSION_2)) {
            throw new DamagedException(directory + " was written by another version of Headrace (\"" + version
                    + "\"): start that version, or a newer one");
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

    /** Writes it in the newest version; durable when this returns. */
    void write(JournalDirectory directory) throws IOException {
        TextFile.write(
                directory,
                FILE,
                VERSION_2 + "\n" + IDENTITY + Long.toHexString(identity) + "\n" + FIRST_MASKED + firstMasked + "\n");
    }

    /**
     * What tells the entries of a file from what is left of its former use. That is mostly events, whose bytes clients choose: so they
     * must not be able to guess it.
     */
    long tag(long file) {
        return file < firstMasked ? file : file ^ identity;
    }
}
