/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import static io.headrace.tiering.record.RecordFormat.BLOCK_BYTES;
import static io.headrace.tiering.record.RecordFormat.HEADER_BYTES;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Maps a chunk's blocks to their stored positions. May cover only a prefix of the chunk. Not thread-safe; an index must
 * not be modified once shared.
 */
final class BlockIndex {
    private long[] starts = new long[1];
    private int blocks;
    private long length;
    private long storedLength;

    /** Creates the index for a chunk with one record per block. */
    static BlockIndex regular(long length) {
        BlockIndex index = new BlockIndex();
        while (index.length < length) {
            index.add(index.storedLength, index.length, (int) Math.min(BLOCK_BYTES, length - index.length));
        }
        return index;
    }

    /** Decodes the contents record stored at the given position. Returns null if it is invalid. */
    static @Nullable BlockIndex decode(RecordFormat format, ByteBuf record, long position) {
        RecordFormat.Header header = format.parse(RecordFormat.CONTENTS, record, 0);
        if (header == null
                || !header.matches(record, HEADER_BYTES)
                || header.length() / Long.BYTES != (header.offset() + BLOCK_BYTES - 1) / BLOCK_BYTES) {
            return null;
        }
        BlockIndex index = new BlockIndex();
        index.blocks = header.length() / Long.BYTES;
        index.starts = new long[index.blocks];
        Arrays.setAll(index.starts, block -> record.getLong(HEADER_BYTES + block * Long.BYTES));
        index.length = header.offset();
        index.storedLength = position;
        return index;
    }

    /** Encodes the contents record. */
    ByteBuf encode(RecordFormat format) {
        ByteBuf body = Unpooled.wrappedBuffer(new byte[blocks * Long.BYTES + Integer.BYTES])
                .clear();
        for (int block = 0; block < blocks; block++) {
            body.writeLong(starts[block]);
        }
        body.writeInt(HEADER_BYTES + body.capacity());
        return Unpooled.wrappedBuffer(format.header(RecordFormat.CONTENTS, length, body), body);
    }

    /** Adds the next record. Preceding blocks without an intact record are indexed as empty. */
    void add(long position, long offset, int bytes) {
        while (blocks <= offset / BLOCK_BYTES) {
            if (blocks == starts.length) {
                starts = Arrays.copyOf(starts, 2 * blocks + 1);
            }
            starts[blocks++] = position;
        }
        length = offset + bytes;
        storedLength = position + HEADER_BYTES + bytes;
    }

    BlockIndex copy() {
        BlockIndex copy = new BlockIndex();
        copy.starts = Arrays.copyOf(starts, blocks);
        copy.blocks = blocks;
        copy.length = length;
        copy.storedLength = storedLength;
        return copy;
    }

    /** Returns the position of a block's first record, or the end of the last record if the block is not indexed. */
    long start(int block) {
        return block < blocks ? starts[block] : storedLength;
    }

    /** Returns the number of data bytes that the index covers. */
    long length() {
        return length;
    }

    /** Returns the position after the last data record. */
    long storedLength() {
        return storedLength;
    }
}
