/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.persistence.journal.JournalDirectory.JournalChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * Reads and writes small text files whose last line is a checksum. Writes are atomic: after a power failure, a file has
 * either its old or its new content.
 */
final class ChecksummedTextFile {
    private static final String CHECKSUM = "checksum ";

    private ChecksummedTextFile() {}

    /** Durably creates or replaces a file. */
    static void write(JournalDirectory directory, String name, String lines) throws IOException {
        String tempName = name + ".new";
        directory.delete(tempName);
        try (JournalChannel file = directory.open(tempName)) {
            file.write(new ByteBuffer[] {bytes(lines + CHECKSUM + checksum(lines) + "\n")}, 0);
            file.sync();
        }
        directory.rename(tempName, name);
    }

    /**
     * Reads an existing file.
     *
     * @return the content without the checksum line
     * @throws CorruptJournalException if the checksum does not match
     */
    static String read(JournalDirectory directory, String name) throws IOException {
        try (JournalChannel file = directory.open(name)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), 1 << 20));
            file.read(bytes, 0);
            String text = StandardCharsets.UTF_8.decode(bytes.flip()).toString();
            int last = text.lastIndexOf(CHECKSUM);
            String lines = text.substring(0, Math.max(0, last));
            if (last < 0 || !text.substring(last).equals(CHECKSUM + checksum(lines) + "\n")) {
                throw new CorruptJournalException(directory + "/" + name + " is corrupt; restore it from a backup");
            }
            return lines;
        }
    }

    private static String checksum(String lines) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes(lines));
        return "%08x".formatted(checksum.getValue());
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }
}
