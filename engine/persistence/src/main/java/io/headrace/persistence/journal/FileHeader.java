/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Header of a journal file; the package's documentation has the layout.
 *
 * @param journal identity of the journal
 * @param file number of the file
 * @param before number of the file before; 0 if this is the first one
 * @param end byte at which the entries of that file end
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

    /** Decodes what begins at the position of {@code bytes}; null if that is no whole header. */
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
