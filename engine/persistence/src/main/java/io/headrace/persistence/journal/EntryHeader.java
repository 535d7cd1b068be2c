/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The header of a journal entry. See the package documentation for the layout.
 *
 * @param checksum the CRC32C of the rest of the entry
 * @param tag the tag of the containing file; see {@link JournalFormat#tag}
 * @param synced the offset up to which the file had been synced when the entry was written
 * @param epoch the partition owner's epoch
 * @param frame the frame number
 * @param length the payload length in bytes
 * @param partition the partition name, or empty for an index entry
 */
record EntryHeader(int checksum, long tag, long synced, long epoch, long frame, int length, String partition) {
    static final int MAGIC = 'H' << 24 | 'R' << 16 | 'J' << 8 | 'E';

    /** Maximum partition name length. */
    static final int MAX_NAME_LENGTH = 127;

    private static final int CHECKSUMMED_DATA_OFFSET = 2 * Integer.BYTES;
    private static final int FIXED_BYTES = CHECKSUMMED_DATA_OFFSET + 4 * Long.BYTES + Integer.BYTES + 1;

    /** Maximum header size. */
    static final int MAX_BYTES = FIXED_BYTES + MAX_NAME_LENGTH;

    /** Returns the header size for the given partition name. */
    static int bytes(String partition) {
        return FIXED_BYTES + partition.length();
    }

    /** Encodes a header into {@code header} and sets the buffer's limit to the end of it. */
    static void encode(
            ByteBuffer header, long tag, long synced, long epoch, long frame, String partition, ByteBuffer payload) {
        int start = header.position();
        header.putInt(MAGIC).putInt(0);
        header.putLong(tag).putLong(synced).putLong(epoch).putLong(frame);
        header.putInt(payload.remaining());
        header.put((byte) partition.length()).put(partition.getBytes(StandardCharsets.US_ASCII));
        header.limit(header.position()).position(start);
        header.putInt(start + Integer.BYTES, checksum(header, payload));
    }

    /**
     * Decodes the header at the current position of {@code bytes}. Returns null if it is invalid or belongs to a
     * different file.
     */
    static @Nullable EntryHeader decode(ByteBuffer bytes, long tag) {
        ByteBuffer header = bytes.slice();
        if (header.remaining() < FIXED_BYTES || header.getInt() != MAGIC) {
            return null;
        }
        int checksum = header.getInt();
        long storedTag = header.getLong();
        long synced = header.getLong();
        long epoch = header.getLong();
        long frame = header.getLong();
        int length = header.getInt();
        int nameLength = header.get();
        if (storedTag != tag || length < 0 || nameLength < 0 || nameLength > header.remaining()) {
            return null;
        }
        byte[] partition = new byte[nameLength];
        header.get(partition);
        return new EntryHeader(
                checksum, storedTag, synced, epoch, frame, length, new String(partition, StandardCharsets.US_ASCII));
    }

    /** Returns the encoded size of this header. */
    int bytes() {
        return bytes(partition);
    }

    boolean isIndex() {
        return partition.isEmpty();
    }

    /** Returns whether the entry at the current position of {@code bytes} matches this header's checksum. */
    boolean matchesChecksum(ByteBuffer bytes) {
        ByteBuffer header = bytes.slice(bytes.position(), bytes());
        return checksum == checksum(header, bytes.slice(bytes.position() + bytes(), length));
    }

    private static int checksum(ByteBuffer header, ByteBuffer payload) {
        CRC32C checksum = new CRC32C();
        checksum.update(header.slice(
                header.position() + CHECKSUMMED_DATA_OFFSET, header.remaining() - CHECKSUMMED_DATA_OFFSET));
        checksum.update(payload.duplicate());
        return (int) checksum.getValue();
    }
}
