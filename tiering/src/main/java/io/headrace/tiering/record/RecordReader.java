/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import static io.headrace.tiering.record.RecordFormat.BLOCK_BYTES;
import static io.headrace.tiering.record.RecordFormat.HEADER_BYTES;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.record.RecordFormat.Header;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/** Locates and verifies the records of one chunk. */
final class RecordReader {
    /** Fits the contents record for chunks of up to almost 2 GiB. Larger chunks are scanned. */
    private static final int TAIL_BYTES = 64 << 10;

    private static final int SCAN_BYTES = 256 << 10;

    /** After a record of this size, a scan expects another large one and reads only its header. */
    private static final int LARGE_RECORD_BYTES = 64 << 10;

    /** Stored size of a block of one-byte records. A block that appears larger is followed by a corrupt region. */
    private static final int MAX_STORED_BYTES = BLOCK_BYTES * (1 + HEADER_BYTES);

    /**
     * The requested part of one block.
     *
     * @param stored the block's records, or only the header if the data is read in place
     */
    private record Part(long offset, ByteBuf target, ByteBuf stored, boolean inPlace) {}

    private final RawChunkStore raw;
    private final ChunkName chunk;
    private final RecordFormat format;

    RecordReader(RawChunkStore raw, ChunkName chunk) {
        this.raw = raw;
        this.chunk = chunk;
        this.format = new RecordFormat(chunk);
    }

    /** Reads the contents record of a chunk with the given stored size. Returns null if it is missing or corrupt. */
    BlockIndex.@Nullable Contents readContents(long size) {
        if (size < HEADER_BYTES + Integer.BYTES) {
            return null;
        }
        int count = (int) Math.min(size, TAIL_BYTES);
        ByteBuf tail;
        try {
            tail = fetch(size - count, count);
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.CORRUPT) {
                return null;
            }
            throw e;
        }
        int bytes = tail.getInt(count - Integer.BYTES);
        return bytes <= HEADER_BYTES || bytes > count
                ? null
                : BlockIndex.decode(format, tail.slice(count - bytes, bytes), size - bytes);
    }

    /** Extends an index until it covers {@code length} bytes of data or all complete records. */
    void scan(BlockIndex index, long length, long size) {
        scan(index, size, () -> index.length() < length, (ranges, position) -> {});
    }

    /**
     * Extends an index while a condition holds and complete records remain.
     *
     * @param onReferences receives the ranges and the position of each intact references record
     */
    void scan(
            BlockIndex index, long size, BooleanSupplier proceed, ObjLongConsumer<List<RangeReference>> onReferences) {
        long position = index.storedLength();
        long windowStart = position;
        ByteBuf window = Unpooled.EMPTY_BUFFER;
        boolean large = true;
        while (proceed.getAsBoolean() && position + HEADER_BYTES < size) {
            if (position + HEADER_BYTES > windowStart + window.capacity()) {
                windowStart = position;
                window = fetch(position, (int) Math.min(size - position, large ? HEADER_BYTES : SCAN_BYTES));
            }
            Header header = format.parseData(window, (int) (position - windowStart));
            if (header == null
                    || header.offset() < index.length()
                    || header.offset() > position + RecordFormat.MAX_REFERENCED_BYTES
                    || position + HEADER_BYTES + header.length() > size) {
                large = false;
                position++;
                continue;
            }
            large = header.length() >= LARGE_RECORD_BYTES;
            if (header.type() == RecordFormat.BYTES) {
                index.add(position, header.offset(), header.length());
            } else {
                int body = (int) (position - windowStart) + HEADER_BYTES;
                List<RangeReference> ranges = body + header.length() <= window.capacity()
                        ? RecordFormat.decodeReferences(header, window, body)
                        : RecordFormat.decodeReferences(header, fetch(position + HEADER_BYTES, header.length()), 0);
                if (!ranges.isEmpty()) {
                    index.add(
                            position,
                            header.length(),
                            header.offset(),
                            ranges.get(ranges.size() - 1).end());
                    onReferences.accept(ranges, position);
                }
            }
            position += HEADER_BYTES + header.length();
        }
    }

    private ByteBuf fetch(long position, int count) {
        ByteBuf bytes = Unpooled.wrappedBuffer(new byte[count]).clear();
        raw.read(chunk, position, bytes);
        return bytes;
    }

    /** Fills a buffer with verified data. Its writer index moves only on success. */
    void read(BlockIndex index, long offset, ByteBuf into) {
        int length = into.writableBytes();
        if (offset + length > index.length()) {
            throw StorageException.corruptRange(
                    "chunk " + chunk.name() + " is truncated or overwritten", index.length(), Long.MAX_VALUE);
        }
        for (int done = 0; done < length; ) {
            done += readBlocks(index, offset + done, into.slice(into.writerIndex() + done, length - done));
        }
        into.writerIndex(into.writerIndex() + length);
    }

    /** Fills the start of a buffer with a single storage read, and returns the number of bytes filled. */
    private int readBlocks(BlockIndex index, long offset, ByteBuf into) {
        int first = (int) (offset / BLOCK_BYTES);
        int last = (int) ((offset + into.capacity() - 1) / BLOCK_BYTES);
        long position = index.start(first);
        while (last > first && index.start(last + 1) - position > MAX_STORED_BYTES) {
            last--;
        }
        int size = (int) Math.min(MAX_STORED_BYTES, index.start(last + 1) - position);
        CompositeByteBuf scattered = raw.supportsScatteringReads() ? Unpooled.compositeBuffer(Integer.MAX_VALUE) : null;
        ByteBuf all = scattered != null ? scattered : allocate(size);
        try {
            List<Part> parts = new ArrayList<>();
            int done = 0;
            for (int block = first; block <= last; block++) {
                long from = offset + done;
                int count = (int) Math.min(into.capacity() - done, BLOCK_BYTES - from % BLOCK_BYTES);
                int stored = (int) Math.min(size, index.start(block + 1) - index.start(block));
                ByteBuf target = into.slice(done, count);
                parts.add(
                        scattered != null
                                ? scatter(from, target, stored, scattered)
                                : new Part(
                                        from, target, all.slice((int) (index.start(block) - position), stored), false));
                done += count;
            }
            if (size > 0) {
                raw.read(chunk, position, all.clear());
            }
            List<RangeReference> referenced = new ArrayList<>();
            parts.forEach(part -> verify(part, index, referenced));
            if (!referenced.isEmpty()) {
                raw.references().read(chunk, referenced, offset, into);
            }
            return done;
        } finally {
            all.release();
        }
    }

    /**
     * Adds the buffers for one block to a scattering read. A single-record block is read directly into its target,
     * avoiding a copy.
     */
    private static Part scatter(long offset, ByteBuf target, int storedBytes, CompositeByteBuf read) {
        boolean inPlace = offset % BLOCK_BYTES == 0 && storedBytes == HEADER_BYTES + target.capacity();
        ByteBuf stored = inPlace ? Unpooled.wrappedBuffer(new byte[HEADER_BYTES]) : allocate(storedBytes);
        read.addComponent(stored);
        if (inPlace) {
            read.addComponent(target.retain());
        }
        return new Part(offset, target, stored, inPlace);
    }

    private static ByteBuf allocate(int bytes) {
        return PooledByteBufAllocator.DEFAULT.directBuffer(bytes, bytes).writerIndex(bytes);
    }

    /** Fills a part from its bytes records, and collects the ranges that hold the rest of it. */
    private void verify(Part part, BlockIndex index, List<RangeReference> referenced) {
        if (!part.inPlace) {
            verifyAndCopy(part, index, referenced);
            return;
        }
        Header header = format.parse(RecordFormat.BYTES, part.stored, 0);
        if (header == null
                || header.offset() != part.offset
                || header.length() != part.target.capacity()
                || !header.matches(part.target, 0)) {
            // A block with references can have the stored size of a single bytes record by coincidence.
            ByteBuf stored = Unpooled.wrappedBuffer(new byte[HEADER_BYTES + part.target.capacity()])
                    .setBytes(0, part.stored, 0, HEADER_BYTES)
                    .setBytes(HEADER_BYTES, part.target, 0, part.target.capacity());
            verifyAndCopy(new Part(part.offset, part.target, stored, false), index, referenced);
        }
    }

    private void verifyAndCopy(Part part, BlockIndex index, List<RangeReference> referenced) {
        long blockStart = part.offset - part.offset % BLOCK_BYTES;
        long blockEnd = Math.min(blockStart + BLOCK_BYTES, index.length());
        long end = part.offset + part.target.capacity();
        long located = blockStart;
        int position = 0;
        while (located < end) {
            if (position + HEADER_BYTES > part.stored.capacity()) {
                throw corrupt(located, blockEnd);
            }
            Header header = format.parseData(part.stored, position);
            if (header == null || header.offset() < located || header.offset() >= blockEnd) {
                position++;
                continue;
            }
            long next = Math.max(located, part.offset);
            if (header.offset() > next) {
                throw corrupt(located, header.offset());
            }
            position += HEADER_BYTES;
            if (header.type() == RecordFormat.REFERENCES) {
                // A corrupt body yields no ranges, which leaves a gap before the next record.
                for (RangeReference range : RecordFormat.decodeReferences(header, part.stored, position)) {
                    if (range.end() > next && range.offset() < end) {
                        referenced.add(range);
                    }
                    located = range.end();
                }
                position += header.length();
                continue;
            }
            if (header.end() > next) {
                if (!header.matches(part.stored, position)) {
                    throw corrupt(header.offset(), header.end());
                }
                part.target.setBytes(
                        (int) (next - part.offset), part.stored, position + (int) (next - header.offset()), (int)
                                (Math.min(end, header.end()) - next));
            }
            position += header.length();
            located = header.end();
        }
    }

    private StorageException corrupt(long from, long to) {
        return StorageException.corruptRange("chunk " + chunk.name() + " has a checksum mismatch", from, to);
    }
}
