/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.compression.Compressor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The records of one write, which must be released. */
final class RecordBatch implements AutoCloseable {
    private final RecordFormat format;
    private final BlockIndex index;
    private final CompositeByteBuf records = Unpooled.compositeBuffer(Integer.MAX_VALUE);

    /** @param preceding the index of the chunk's earlier records, which is not modified */
    RecordBatch(ChunkName chunk, BlockIndex preceding) {
        this.format = new RecordFormat(chunk);
        this.index = preceding.copy();
    }

    /** Returns the index of the chunk including this batch. */
    BlockIndex index() {
        return index;
    }

    ByteBuf bytes() {
        return records;
    }

    void addLabels(List<ChunkLabel> labels) {
        for (ChunkLabel label : labels) {
            ByteBuf body = RecordFormat.encodeLabel(label);
            index.skip(body.readableBytes());
            add(RecordFormat.LABEL, label.offset(), body);
        }
    }

    /** Adds one record per block. Data that stays uncompressed is not copied. */
    void addData(ByteBuf data, @Nullable Compressor compressor) {
        for (ByteBuf remaining = data.slice(); remaining.isReadable(); ) {
            int count = Math.min(remaining.readableBytes(), RecordFormat.remainingInBlock(index.length()));
            ByteBuf block = remaining.readSlice(count);
            ByteBuf compressed = compressor == null ? null : compressor.compress(block);
            if (compressed == null) {
                addIndexed(RecordFormat.BYTES, block.retain(), index.length() + count);
            } else {
                addIndexed(RecordFormat.COMPRESSED, compressed, index.length() + count);
            }
        }
    }

    /** Adds one record per block for consecutive ranges. */
    void addReferences(List<RangeReference> ranges) {
        int first = 0;
        for (int last = 0; last < ranges.size(); last++) {
            long end = ranges.get(last).end();
            if (end % RecordFormat.BLOCK_BYTES == 0 || last == ranges.size() - 1) {
                addIndexed(
                        RecordFormat.REFERENCES, RecordFormat.encodeReferences(ranges.subList(first, last + 1)), end);
                first = last + 1;
            }
        }
    }

    void addContents(FileUsage usage) {
        records.addComponent(true, index.encode(format, usage));
    }

    private void addIndexed(int type, ByteBuf body, long end) {
        long offset = index.length();
        index.add(index.storedLength(), body.readableBytes(), offset, end);
        add(type, offset, body);
    }

    private void add(int type, long offset, ByteBuf body) {
        records.addComponent(true, format.header(type, offset, body)).addComponent(true, body);
    }

    @Override
    public void close() {
        records.release();
    }
}
