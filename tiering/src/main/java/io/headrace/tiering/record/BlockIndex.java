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

    /** Creates an empty index for a scan that starts at the given record. */
    static BlockIndex startingAt(long position) {
        BlockIndex index = new BlockIndex();
        index.storedLength = position;
        return index;
    }

    /** A decoded contents record. */
    record Contents(BlockIndex index, FileUsage usage) {}

    /** Decodes the contents record stored at the given position. Returns null if it is invalid. */
    static @Nullable Contents decode(RecordFormat format, ByteBuf record, long position) {
        boolean hasUsage = record.getByte(1) == RecordFormat.CONTENTS_WITH_USAGE;
        RecordFormat.Header header = format.parse(record, 0);
        if (header == null || !header.isContents() || !header.matches(record, HEADER_BYTES)) {
            return null;
        }
        long blocks = -Math.floorDiv(-header.offset(), BLOCK_BYTES);
        long usageBytes = header.length() - blocks * Long.BYTES - Integer.BYTES;
        if (usageBytes < 0 || usageBytes % FileUsage.ENTRY_BYTES != 0 || hasUsage != (usageBytes > 0)) {
            return null;
        }
        BlockIndex index = startingAt(position);
        index.blocks = (int) blocks;
        index.starts = new long[index.blocks];
        Arrays.setAll(index.starts, block -> record.getLong(HEADER_BYTES + block * Long.BYTES));
        index.length = header.offset();
        return new Contents(
                index, FileUsage.decode(record.slice(HEADER_BYTES + index.blocks * Long.BYTES, (int) usageBytes)));
    }

    /** Encodes the contents record. */
    ByteBuf encode(RecordFormat format, FileUsage usage) {
        int size = blocks * Long.BYTES + usage.count() * FileUsage.ENTRY_BYTES + Integer.BYTES;
        ByteBuf body = Unpooled.wrappedBuffer(new byte[size]).clear();
        for (int block = 0; block < blocks; block++) {
            body.writeLong(starts[block]);
        }
        usage.encode(body);
        body.writeInt(HEADER_BYTES + size);
        return Unpooled.wrappedBuffer(format.header(contentsType(usage.count() > 0), length, body), body);
    }

    private static int contentsType(boolean hasUsage) {
        return hasUsage ? RecordFormat.CONTENTS_WITH_USAGE : RecordFormat.CONTENTS;
    }

    /** Accounts for the next record, which has no data. */
    void skip(int bodyBytes) {
        storedLength += HEADER_BYTES + bodyBytes;
    }

    /** Adds the next record. Preceding blocks without an intact record are indexed as empty. */
    void add(long position, int bodyBytes, long offset, long end) {
        while (blocks <= offset / BLOCK_BYTES) {
            if (blocks == starts.length) {
                starts = Arrays.copyOf(starts, 2 * blocks + 1);
            }
            starts[blocks++] = position;
        }
        length = end;
        storedLength = position + HEADER_BYTES + bodyBytes;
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
