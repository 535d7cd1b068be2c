/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.tier.BufferGatherer;
import io.headrace.engine.segments.tier.ChunkFetcher;
import io.headrace.engine.segments.tier.RecentExtentCache;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.RowRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads segment data from log frames, rows and chunks in long-term storage. A read returns either in-memory data or the
 * location that must be loaded first.
 */
final class PieceReader {
    /** The result of a read. */
    sealed interface Result {}

    /**
     * Data that may share memory with frames and blocks.
     *
     * @param bytes a non-empty buffer, which the caller must release
     * @param requiredFrame the frame that must be committed before the data becomes visible
     */
    record Data(ByteBuf bytes, long requiredFrame) implements Result {}

    /** The data is in a frame that must be loaded. */
    record InFrame(long frame) implements Result {}

    /** The data is in a chunk, and the block containing {@code offset} must be loaded. */
    record InChunk(long chunk, int offset) implements Result {}

    /** The data is in rows that must be loaded. */
    record InRows(List<RowRead> rows) implements Result {}

    private final BufferGatherer gatherer;
    private final InlineDataStore inline;
    private final ChunkFetcher chunks;

    /** The last frame read, or 0 if none. Cached so that many small pieces in one frame need a single lookup. */
    private long frame;

    private @Nullable ByteBuf frameBytes;

    PieceReader(ByteBufAllocator allocator, InlineDataStore inline, ChunkFetcher chunks) {
        this.inline = inline;
        this.gatherer = new BufferGatherer(allocator, size -> allocator.buffer(size, size));
        this.chunks = chunks;
    }

    /**
     * Reads from an offset within the segment's data. If the first byte is committed, returns only contiguous committed
     * data; otherwise returns all available data.
     *
     * @param limit the maximum number of bytes to return
     */
    Result read(Segment segment, long offset, int limit, Turn<SegmentCommand, SegmentReply> turn) {
        ExtentList extents = segment.extents;
        if (extents == null) {
            throw new IllegalStateException("segment " + segment.name + " is not empty but has no extents");
        }
        int first = extents.indexOf(offset);
        long requiredFrame = gather(segment, extents, first, offset, Math.min(segment.length, offset + limit), turn);
        if (!gatherer.isEmpty()) {
            ByteBuf bytes = gatherer.build();
            // Read ahead only after the blocks are retained; otherwise their memory could be reused.
            chunks.readAhead(extents, offset + bytes.readableBytes(), segment.length, turn);
            return new Data(bytes, requiredFrame);
        }
        if (extents.isInline(first)) {
            return new InRows(InlineDataStore.rowsFrom(extents, first));
        }
        return extents.isInChunk(first)
                ? new InChunk(extents.chunk(first), extents.chunkOffset(first) + (int) (offset - extents.offset(first)))
                : new InFrame(extents.frame(first));
    }

    /**
     * Gathers consecutive pieces that are in memory.
     *
     * @return the frame that must be committed before the data becomes visible
     */
    private long gather(
            Segment segment,
            ExtentList extents,
            int first,
            long offset,
            long end,
            Turn<SegmentCommand, SegmentReply> turn) {
        boolean committedOnly = requiredFrame(segment, extents, first, offset) <= turn.committedFrame();
        long maxRequiredFrame = 0;
        int index = first;
        long position = offset;
        gatherer.reset();
        frame = 0;
        while (position < end && !gatherer.isFull()) {
            long requiredFrame = requiredFrame(segment, extents, index, position);
            int length = (int) (Math.min(end, extents.end(index, segment.length)) - position);
            int gathered = committedOnly && requiredFrame > turn.committedFrame()
                    ? 0
                    : gatherPiece(segment, extents, index, position, length, turn);
            if (gathered == 0) {
                break;
            }
            maxRequiredFrame = Math.max(maxRequiredFrame, requiredFrame);
            position += gathered;
            if (gathered == length) {
                index++;
            }
        }
        return maxRequiredFrame;
    }

    /** Gathers up to {@code length} bytes of one piece and returns the number of bytes gathered. */
    private int gatherPiece(
            Segment segment,
            ExtentList extents,
            int index,
            long position,
            int length,
            Turn<SegmentCommand, SegmentReply> turn) {
        int pieceOffset = (int) (position - extents.offset(index));
        if (extents.isInline(index)) {
            return gatherInline(extents.chunk(index), pieceOffset, length);
        }
        if (extents.isInChunk(index)) {
            int recent = RecentExtentCache.gather(segment, position, length, gatherer, turn);
            return recent > 0
                    ? recent
                    : chunks.gather(extents.chunk(index), extents.chunkOffset(index) + pieceOffset, length, gatherer);
        }
        if (extents.frame(index) != frame) {
            frame = extents.frame(index);
            frameBytes = turn.frame(frame);
        }
        if (frameBytes == null) {
            return 0;
        }
        gatherer.add(frameBytes, extents.position(index) + pieceOffset, length);
        return length;
    }

    private int gatherInline(long chunk, int offset, int length) {
        try {
            gatherer.add(Unpooled.wrappedBuffer(inline.read(chunk)), offset, length);
            return length;
        } catch (NotInMemory e) {
            return 0;
        }
    }

    /**
     * Returns the frame that must be committed before the data at an offset becomes visible: the frame that contains
     * the data, or the frame of the merge that added it. Data in chunks was committed before it was flushed.
     */
    private static long requiredFrame(Segment segment, ExtentList extents, int index, long offset) {
        long dataFrame = extents.isInChunk(index) ? 0 : extents.frame(index);
        SegmentBindings bindings = segment.bindings;
        return bindings == null || offset < bindings.mergeOffset ? dataFrame : Math.max(dataFrame, bindings.mergeFrame);
    }
}
