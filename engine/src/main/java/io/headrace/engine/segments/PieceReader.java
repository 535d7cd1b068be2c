/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.tier.ChunkReads;
import io.headrace.engine.segments.tier.Gathering;
import io.headrace.engine.segments.tier.Recent;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Reads segment data from log frames and from chunks in long-term storage. A read returns either in-memory data or the
 * location that must be loaded first.
 */
final class PieceReader {
    /** The result of a read. */
    sealed interface Result {}

    /**
     * Data that may share memory with frames and blocks.
     *
     * @param bytes a non-empty buffer, which the caller must release
     * @param gate the frame that must be committed before the data becomes visible
     */
    record Data(ByteBuf bytes, long gate) implements Result {}

    /** The data is in a frame that must be loaded. */
    record InFrame(long frame) implements Result {}

    /** The data is in a chunk, and the block containing {@code offset} must be loaded. */
    record InChunk(long chunk, int offset) implements Result {}

    private final Gathering gathering;
    private final @Nullable ChunkReads chunks;

    /** The last frame read, or 0 if none. Cached so that many small pieces in one frame need a single lookup. */
    private long frame;

    private @Nullable ByteBuf frameBytes;

    /** @param chunks the reader for long-term storage, or null if none is configured */
    PieceReader(ByteBufAllocator allocator, @Nullable ChunkReads chunks) {
        this.gathering = new Gathering(allocator, size -> allocator.buffer(size, size));
        this.chunks = chunks;
    }

    /**
     * Reads from an offset within the segment's data. If the first byte is committed, returns only contiguous committed
     * data; otherwise returns all available data.
     *
     * @param limit the maximum number of bytes to return
     */
    Result read(Segment segment, long offset, int limit, Turn<SegmentCommand, SegmentReply> turn) {
        Extents extents = segment.extents;
        if (extents == null) {
            throw new IllegalStateException("segment " + segment.name + " is not empty but has no extents");
        }
        int first = extents.indexOf(offset);
        long gate = gather(segment, extents, first, offset, Math.min(segment.length, offset + limit), turn);
        if (!gathering.isEmpty()) {
            ByteBuf bytes = gathering.end();
            if (chunks != null) {
                // Read ahead only after the blocks are retained; otherwise their memory could be reused.
                chunks.readAhead();
            }
            return new Data(bytes, gate);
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
            Extents extents,
            int first,
            long offset,
            long end,
            Turn<SegmentCommand, SegmentReply> turn) {
        boolean committedOnly = gate(segment, extents, first, offset) <= turn.committedFrame();
        long all = 0;
        int index = first;
        long at = offset;
        gathering.begin();
        frame = 0;
        while (at < end && !gathering.isFull()) {
            long gate = gate(segment, extents, index, at);
            int length = (int) (Math.min(end, extents.end(index, segment.length)) - at);
            int got = committedOnly && gate > turn.committedFrame()
                    ? 0
                    : gatherPiece(segment, extents, index, at, length, turn);
            if (got == 0) {
                break;
            }
            all = Math.max(all, gate);
            at += got;
            if (got == length) {
                index++;
            }
        }
        return all;
    }

    /** Gathers up to {@code length} bytes of one piece and returns the number of bytes gathered. */
    private int gatherPiece(
            Segment segment, Extents extents, int index, long at, int length, Turn<SegmentCommand, SegmentReply> turn) {
        int within = (int) (at - extents.offset(index));
        if (extents.isInChunk(index)) {
            int recent = Recent.gather(segment, at, length, gathering, turn);
            return recent > 0 || chunks == null
                    ? recent
                    : chunks.gather(extents.chunk(index), extents.chunkOffset(index) + within, length, gathering);
        }
        if (extents.frame(index) != frame) {
            frame = extents.frame(index);
            frameBytes = turn.frame(frame);
        }
        if (frameBytes == null) {
            return 0;
        }
        gathering.add(frameBytes, extents.position(index) + within, length);
        return length;
    }

    /**
     * Returns the frame that must be committed before the data at an offset becomes visible: the frame that contains
     * the data, or the frame of the merge that added it. Data in chunks was committed before it was flushed.
     */
    private static long gate(Segment segment, Extents extents, int index, long offset) {
        long own = extents.isInChunk(index) ? 0 : extents.frame(index);
        Attached attached = segment.attached;
        return attached == null || offset < attached.mergedFrom ? own : Math.max(own, attached.mergedIn);
    }
}
