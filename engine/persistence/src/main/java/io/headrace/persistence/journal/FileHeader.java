/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The header of a journal file. See the package documentation for the layout.
 *
 * @param journal the journal identity
 * @param file the file number
 * @param before the previous file's number, or 0 for the first file
 * @param end the offset at which the previous file's entries end
 */
record FileHeader(long journal, long file, long before, long end) {
    private static final int MAGIC = 'H' << 24 | 'R' << 16 | 'J' << 8 | 'F';
    private static final int CHECKED_FROM = 2 * Integer.BYTES;
    private static final int BYTES = CHECKED_FROM + 4 * Long.BYTES;

    void put(ByteBuffer into) {
        int start = into.position();
        into.putInt(MAGIC).putInt(0);
        into.putLong(journal).putLong(file).putLong(before).putLong(end);
        into.putInt(start + Integer.BYTES, checksum(into, start));
    }

    /** Decodes the header at the current position of {@code bytes}. Returns null if it is incomplete or invalid. */
    static @Nullable FileHeader of(ByteBuffer bytes) {
        int start = bytes.position();
        if (bytes.remaining() < BYTES
                || bytes.getInt(start) != MAGIC
                || bytes.getInt(start + Integer.BYTES) != checksum(bytes, start)) {
            return null;
        }
        int at = start + CHECKED_FROM;
        return new FileHeader(
                bytes.getLong(at),
                bytes.getLong(at + Long.BYTES),
                bytes.getLong(at + 2 * Long.BYTES),
                bytes.getLong(at + 3 * Long.BYTES));
    }

    private static int checksum(ByteBuffer bytes, int start) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.slice(start + CHECKED_FROM, BYTES - CHECKED_FROM));
        return (int) checksum.getValue();
    }
}
