/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Header of an entry in a journal file; the package's documentation has the layout.
 *
 * @param checksum CRC32C of all that follows it in the entry
 * @param tag of the file that it was written to: see {@link JournalFormat#tag}
 * @param synced byte up to which that file had been synced when this was written
 * @param epoch owner of the partition
 * @param frame number of the frame
 * @param length of what follows this header, in bytes
 * @param partition name of the partition; empty for an index
 */
record EntryHeader(int checksum, long tag, long synced, long epoch, long frame, int length, String partition) {
    static final int MAGIC = 'H' << 24 | 'R' << 16 | 'J' << 8 | 'E';

    /** Longest name of a partition. */
    static final int MAX_NAME = 127;

    private static final int CHECKED_FROM = 2 * Integer.BYTES;
    private static final int FIXED_BYTES = CHECKED_FROM + 4 * Long.BYTES + Integer.BYTES + 1;

    /** No header is longer. */
    static final int MAX_BYTES = FIXED_BYTES + MAX_NAME;

    /** Length of a header with this name. */
    static int bytes(String partition) {
        return FIXED_BYTES + partition.length();
    }

    /** Puts a header into {@code header} and sets its limit behind it. */
    static void put(
            ByteBuffer header, long tag, long synced, long epoch, long frame, String partition, ByteBuffer payload) {
        int start = header.position();
        header.putInt(MAGIC).putInt(0);
        header.putLong(tag).putLong(synced).putLong(epoch).putLong(frame);
        header.putInt(payload.remaining());
        header.put((byte) partition.length()).put(partition.getBytes(StandardCharsets.US_ASCII));
        header.limit(header.position()).position(start);
        header.putInt(start + Integer.BYTES, checksum(header, payload));
    }

    /** Decodes the header that begins at the position of {@code bytes}; null if there is none, or one of another file. */
    static @Nullable EntryHeader of(ByteBuffer bytes, long tag) {
        ByteBuffer header = bytes.slice();
        if (header.remaining() < FIXED_BYTES || header.getInt() != MAGIC) {
            return null;
        }
        int checksum = header.getInt();
        long writtenTo = header.getLong();
        long synced = header.getLong();
        long epoch = header.getLong();
        long frame = header.getLong();
        int length = header.getInt();
        int name = header.get();
        if (writtenTo != tag || length < 0 || name < 0 || name > header.remaining()) {
            return null;
        }
        byte[] partition = new byte[name];
        header.get(partition);
        return new EntryHeader(
                checksum, writtenTo, synced, epoch, frame, length, new String(partition, StandardCharsets.US_ASCII));
    }

    /** Length of this header. */
    int bytes() {
        return bytes(partition);
    }

    boolean isIndex() {
        return partition.isEmpty();
    }

    /** Whether the entry that begins at the position of {@code bytes}, with this header, is as it was written. */
    boolean isOf(ByteBuffer bytes) {
        ByteBuffer header = bytes.slice(bytes.position(), bytes());
        return checksum == checksum(header, bytes.slice(bytes.position() + bytes(), length));
    }

    private static int checksum(ByteBuffer header, ByteBuffer payload) {
        CRC32C checksum = new CRC32C();
        checksum.update(header.slice(header.position() + CHECKED_FROM, header.remaining() - CHECKED_FROM));
        checksum.update(payload.duplicate());
        return (int) checksum.getValue();
    }
}
