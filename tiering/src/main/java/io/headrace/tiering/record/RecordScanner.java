/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import static io.headrace.tiering.record.RecordFormat.HEADER_BYTES;

import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.record.RecordFormat.Header;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;

/** Finds the records of one chunk sequentially, without its contents record. Skips corrupt records. */
final class RecordScanner {
    private static final int WINDOW_BYTES = 256 << 10;

    /** After an uncompressed record of this size, the scanner expects another one and reads only its header. */
    private static final int LARGE_RECORD_BYTES = 64 << 10;

    private final RawChunkStore raw;
    private final ChunkName chunk;
    private final RecordFormat format;
    private final long size;
    private final List<ChunkLabel> labels = new ArrayList<>();
    private long windowStart;
    private ByteBuf window = Unpooled.EMPTY_BUFFER;

    /** @param size the chunk's stored size */
    RecordScanner(RawChunkStore raw, ChunkName chunk, long size) {
        this.raw = raw;
        this.chunk = chunk;
        this.format = new RecordFormat(chunk);
        this.size = size;
    }

    /** Scans the whole chunk for the labels whose data was written completely. */
    List<ChunkLabel> readLabels() {
        BlockIndex index = new BlockIndex();
        scan(index, Long.MAX_VALUE);
        labels.removeIf(label -> label.offset() > index.length() - label.length());
        return labels;
    }

    /** Extends an index until it covers {@code length} bytes of data or all complete records. */
    void scan(BlockIndex index, long length) {
        scan(index, () -> index.length() < length, (ranges, position) -> {});
    }

    /**
     * Extends an index while a condition holds and complete records remain.
     *
     * @param onReferences receives the ranges and the position of each intact references record
     */
    void scan(BlockIndex index, BooleanSupplier proceed, ObjLongConsumer<List<RangeReference>> onReferences) {
        long position = index.storedLength();
        boolean large = true;
        while (proceed.getAsBoolean() && position + HEADER_BYTES < size) {
            int start = fetch(position, HEADER_BYTES, large ? 0 : WINDOW_BYTES);
            Header header = format.parse(window, start);
            if (header == null
                    || header.offset() < index.length()
                    || header.offset() > position + RecordFormat.MAX_REFERENCED_BYTES
                    || position + HEADER_BYTES + header.length() > size) {
                large = false;
                position++;
                continue;
            }
            large = header.type() == RecordFormat.BYTES && header.length() >= LARGE_RECORD_BYTES;
            int dataBytes = visit(header, position, onReferences);
            if (dataBytes > 0) {
                index.add(position, header.length(), header.offset(), header.offset() + dataBytes);
            }
            position += HEADER_BYTES + header.length();
        }
    }

    /** Returns the length of a record's data, or 0 if it has none or its length is unknown. */
    private int visit(Header header, long position, ObjLongConsumer<List<RangeReference>> onReferences) {
        return switch (header.type()) {
            case RecordFormat.BYTES -> header.length();
            case RecordFormat.COMPRESSED -> RecordFormat.uncompressedLength(header, body(header, position), 0);
            case RecordFormat.REFERENCES -> {
                List<RangeReference> ranges = RecordFormat.decodeReferences(header, body(header, position), 0);
                if (!ranges.isEmpty()) {
                    onReferences.accept(ranges, position);
                }
                yield ranges.stream().mapToInt(RangeReference::length).sum();
            }
            case RecordFormat.LABEL -> {
                RecordFormat.decodeLabel(header, body(header, position)).ifPresent(labels::add);
                yield 0;
            }
            default -> 0;
        };
    }

    private ByteBuf body(Header header, long position) {
        int start = fetch(
                position + HEADER_BYTES,
                header.length(),
                header.type() == RecordFormat.COMPRESSED ? WINDOW_BYTES : HEADER_BYTES);
        return window.slice(start, header.length());
    }

    /** Advances the window if it lacks the given stored bytes, and returns their index in it. */
    private int fetch(long position, int count, int readAheadBytes) {
        if (position + count > windowStart + window.capacity()) {
            windowStart = position;
            window = Unpooled.wrappedBuffer(new byte[(int) Math.min(size - position, count + readAheadBytes)])
                    .clear();
            raw.read(chunk, position, window);
        }
        return (int) (position - windowStart);
    }
}
