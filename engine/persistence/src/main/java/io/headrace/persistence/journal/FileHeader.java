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
 * @param previousFile the previous file's number, or 0 for the first file
 * @param previousEnd the offset at which the previous file's entries end
 */
record FileHeader(long journal, long file, long previousFile, long previousEnd) {
    private static final int MAGIC = 'H' << 24 | 'R' << 16 | 'J' << 8 | 'F';
    private static final int CHECKSUMMED_DATA_OFFSET = 2 * Integer.BYTES;
    private static final int BYTES = CHECKSUMMED_DATA_OFFSET + 4 * Long.BYTES;

    void encode(ByteBuffer target) {
        int start = target.position();
        target.putInt(MAGIC).putInt(0);
        target.putLong(journal).putLong(file).putLong(previousFile).putLong(previousEnd);
        target.putInt(start + Integer.BYTES, checksum(target, start));
    }

    /** Decodes the header at the current position of {@code bytes}. Returns null if it is incomplete or invalid. */
    static @Nullable FileHeader decode(ByteBuffer bytes) {
        int start = bytes.position();
        if (bytes.remaining() < BYTES
                || bytes.getInt(start) != MAGIC
                || bytes.getInt(start + Integer.BYTES) != checksum(bytes, start)) {
            return null;
        }
        int offset = start + CHECKSUMMED_DATA_OFFSET;
        return new FileHeader(
                bytes.getLong(offset),
                bytes.getLong(offset + Long.BYTES),
                bytes.getLong(offset + 2 * Long.BYTES),
                bytes.getLong(offset + 3 * Long.BYTES));
    }

    private static int checksum(ByteBuffer bytes, int start) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.slice(start + CHECKSUMMED_DATA_OFFSET, BYTES - CHECKSUMMED_DATA_OFFSET));
        return (int) checksum.getValue();
    }
}
