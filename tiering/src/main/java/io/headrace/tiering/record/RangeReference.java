/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import io.netty.buffer.ByteBuf;

/**
 * Consecutive bytes of a chunk that are stored in a retained file. A range never crosses a block boundary.
 *
 * @param offset the offset of the bytes in the chunk
 * @param file the ID of the retained file
 * @param position the position of the bytes in that file
 * @param length the number of bytes, at least 1
 * @param checksum the CRC32C of the bytes
 */
public record RangeReference(long offset, long file, int position, int length, int checksum) {

    /** Describes the first bytes of {@code data}, up to the end of the block that contains {@code offset}. */
    public static RangeReference of(long offset, long file, int position, ByteBuf data) {
        int length = (int) Math.min(data.readableBytes(), RecordFormat.BLOCK_BYTES - offset % RecordFormat.BLOCK_BYTES);
        return new RangeReference(offset, file, position, length, RecordFormat.crc(data, data.readerIndex(), length));
    }

    /** Returns the chunk offset after the last byte. */
    public long end() {
        return offset + length;
    }

    /** Returns whether the first {@link #length} bytes of the buffer match the checksum. */
    public boolean matches(ByteBuf data) {
        return checksum == RecordFormat.crc(data, 0, length);
    }
}
