/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import static io.headrace.tiering.record.RecordFormat.BLOCK_BYTES;
import static io.headrace.tiering.record.RecordFormat.HEADER_BYTES;

import io.headrace.platform.ResidentBufferPool;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.compression.CompressedBody;
import io.headrace.tiering.record.RecordFormat.Header;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.DataFormatException;
import org.jspecify.annotations.Nullable;

/** Reads and verifies the data of one chunk. */
final class RecordReader {
    /** Fits the contents record for chunks of up to almost 2 GiB. Larger chunks are scanned. */
    private static final int TAIL_BYTES = 64 << 10;

    /** Stored size of a labeled block of one-byte records. A block that appears larger is followed by a corrupt region. */
    private static final int MAX_STORED_BYTES = BLOCK_BYTES * (1 + HEADER_BYTES) + ChunkLabel.MAX_BYTES_PER_CHUNK;

    /** The memory that is kept for sequential reads. It fits those of one reader that is catching up. */
    private static final int POOL_BYTES = 16 << 20;

    /**
     * The requested part of one block.
     *
     * @param stored the block's records, or only the header if the data is read in place
     */
    private record Part(long offset, ByteBuf target, ByteBuf stored, boolean inPlace) {
        long end() {
            return offset + target.capacity();
        }

        /** Copies the requested part of data that starts at the given chunk offset. */
        void fill(long start, ByteBuf data) {
            long from = Math.max(start, offset);
            long to = Math.min(start + data.readableBytes(), end());
            target.setBytes((int) (from - offset), data, (int) (from - start), (int) (to - from));
        }
    }

    private final RawChunkStore raw;
    private final ChunkName chunk;
    private final RecordFormat format;

    /** The chunk's stored size and its last bytes, as {@link #readContents} found them. */
    private long size;

    private ByteBuf tail = Unpooled.EMPTY_BUFFER;

    RecordReader(RawChunkStore raw, ChunkName chunk) {
        this.raw = raw;
        this.chunk = chunk;
        this.format = new RecordFormat(chunk);
    }

    /** Reads the contents record. Returns null if it is missing or corrupt. */
    BlockIndex.@Nullable Contents readContents() throws IOException {
        ByteBuf last = Unpooled.wrappedBuffer(new byte[TAIL_BYTES]).clear();
        try {
            size = raw.readTail(chunk, last);
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.CORRUPT) {
                throw e;
            }
            size = raw.length(chunk);
            return null;
        }
        tail = last;
        int count = tail.readableBytes();
        int bytes = count < Integer.BYTES ? 0 : tail.getInt(count - Integer.BYTES);
        return bytes <= HEADER_BYTES || bytes > count
                ? null
                : BlockIndex.decode(format, tail.slice(count - bytes, bytes), size - bytes);
    }

    /** Returns the stored size that {@link #readContents} found. */
    long storedSize() {
        return size;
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
        int total = (int) Math.min(MAX_STORED_BYTES, index.start(last + 1) - position);
        CompositeByteBuf scattered = raw.supportsScatteringReads() ? Unpooled.compositeBuffer(Integer.MAX_VALUE) : null;
        ByteBuf all = scattered != null ? scattered : allocate(total);
        try {
            List<Part> parts = new ArrayList<>();
            int done = 0;
            for (int block = first; block <= last; block++) {
                long from = offset + done;
                int count = (int) Math.min(into.capacity() - done, BLOCK_BYTES - from % BLOCK_BYTES);
                int stored = (int) Math.min(total, index.start(block + 1) - index.start(block));
                ByteBuf target = into.slice(done, count);
                parts.add(
                        scattered != null
                                ? scatter(from, target, stored, scattered)
                                : new Part(
                                        from, target, all.slice((int) (index.start(block) - position), stored), false));
                done += count;
            }
            if (total > 0) {
                fetch(position, all.clear());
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

    /** Reads stored bytes. The tail includes all of a small chunk, which thus needs no second request. */
    private void fetch(long position, ByteBuf into) {
        long tailStart = size - tail.readableBytes();
        if (position >= tailStart && position + into.writableBytes() <= size) {
            into.writeBytes(tail, (int) (position - tailStart), into.writableBytes());
        } else {
            raw.read(chunk, position, into);
        }
    }

    private static ByteBuf allocate(int bytes) {
        ByteBufAllocator allocator = bytes > 2 * BLOCK_BYTES
                ? ResidentBufferPool.of(POOL_BYTES).allocator()
                : PooledByteBufAllocator.DEFAULT;
        return allocator.directBuffer(bytes, bytes).writerIndex(bytes);
    }

    /** Fills a part from its records, and collects the referenced ranges that hold the rest of it. */
    private void verify(Part part, BlockIndex index, List<RangeReference> referenced) {
        if (!part.inPlace) {
            verifyAndCopy(part, index, referenced);
            return;
        }
        Header header = format.parse(part.stored, 0);
        if (header == null
                || header.type() != RecordFormat.BYTES
                || header.offset() != part.offset
                || header.length() != part.target.capacity()
                || !header.matches(part.target, 0)) {
            // A block with other records can have the stored size of a single bytes record by coincidence.
            ByteBuf stored = Unpooled.wrappedBuffer(new byte[HEADER_BYTES + part.target.capacity()])
                    .setBytes(0, part.stored, 0, HEADER_BYTES)
                    .setBytes(HEADER_BYTES, part.target, 0, part.target.capacity());
            verifyAndCopy(new Part(part.offset, part.target, stored, false), index, referenced);
        }
    }

    private void verifyAndCopy(Part part, BlockIndex index, List<RangeReference> referenced) {
        long blockStart = part.offset - part.offset % BLOCK_BYTES;
        long blockEnd = Math.min(blockStart + BLOCK_BYTES, index.length());

        long located = blockStart;
        int position = 0;
        while (located < part.end()) {
            if (position + HEADER_BYTES > part.stored.capacity()) {
                throw corrupt(located, blockEnd);
            }
            Header header = format.parse(part.stored, position);
            if (header != null && header.type() == RecordFormat.LABEL) {
                position += HEADER_BYTES + header.length();
                continue;
            }
            if (header == null || header.isContents() || header.offset() < located || header.offset() >= blockEnd) {
                position++;
                continue;
            }
            if (header.offset() > Math.max(located, part.offset)) {
                throw corrupt(located, header.offset());
            }
            position += HEADER_BYTES;
            // A corrupt body that states the data length yields no data, which leaves a gap before the next record.
            located = switch (header.type()) {
                case RecordFormat.REFERENCES -> collectReferences(part, header, position, referenced);
                case RecordFormat.COMPRESSED -> decompress(part, header, position);
                default -> copy(part, header, position);
            };
            position += header.length();
        }
    }

    /** Returns the offset after the record's data, as do the next two methods. */
    private static long collectReferences(Part part, Header header, int body, List<RangeReference> referenced) {
        long end = header.offset();
        for (RangeReference range : RecordFormat.decodeReferences(header, part.stored, body)) {
            if (range.end() > part.offset && range.offset() < part.end()) {
                referenced.add(range);
            }
            end = range.end();
        }
        return end;
    }

    private long copy(Part part, Header header, int body) {
        if (header.end() > part.offset) {
            if (!header.matches(part.stored, body)) {
                throw corrupt(header.offset(), header.end());
            }
            part.fill(header.offset(), part.stored.slice(body, header.length()));
        }
        return header.end();
    }

    private long decompress(Part part, Header header, int body) {
        int length = RecordFormat.uncompressedLength(header, part.stored, body);
        long end = header.offset() + length;
        if (length == 0 || end <= part.offset) {
            return end;
        }
        boolean isWhole = header.offset() >= part.offset && end <= part.end();
        ByteBuf data = isWhole
                ? part.target
                        .slice((int) (header.offset() - part.offset), length)
                        .retain()
                : allocate(length);
        try {
            CompressedBody.decode(part.stored.slice(body, header.length()), data.clear());
            if (!isWhole) {
                part.fill(header.offset(), data);
            }
            return end;
        } catch (DataFormatException e) {
            throw StorageException.corruptRange(
                    "chunk " + chunk.name() + " has a corrupt compressed record: " + e.getMessage(),
                    header.offset(),
                    end);
        } finally {
            data.release();
        }
    }

    private StorageException corrupt(long from, long to) {
        return StorageException.corruptRange("chunk " + chunk.name() + " has a checksum mismatch", from, to);
    }
}
