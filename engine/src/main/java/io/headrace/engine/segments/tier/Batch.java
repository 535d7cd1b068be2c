/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Extents;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Data from one segment that is flushed to a chunk in a single write. Once gathered from in-memory frames, the batch is
 * independent of the caches, so it can wait while more frames are read back.
 */
final class Batch {
    /** Maximum number of bytes copied per turn. */
    private static final int COPIED_BYTES = 4 << 20;

    /** Smaller amounts are always copied, because a slice would pin a slab of at least this size. */
    private static final int REFERRED_BYTES = 1 << 20;

    private final ByteBufAllocator allocator;
    private final long from;
    private long to;
    private @Nullable ByteBuf bytes;

    /** @param from the segment offset at which the batch starts */
    Batch(ByteBufAllocator allocator, long from) {
        this.allocator = allocator;
        this.from = from;
        this.to = from;
    }

    long from() {
        return from;
    }

    /** Returns the end offset (exclusive) of the batch in the segment. */
    long to() {
        return to;
    }

    long size() {
        return to - from;
    }

    /**
     * Adds consecutive committed extents that are in memory. If allocating a copy fails, releases the batch and
     * rethrows.
     *
     * @param index the index of the extent that starts at {@link #to}
     * @param limit the maximum batch size in bytes; a larger extent forms a single-extent batch
     * @return the index after the last extent added
     */
    int add(
            Segment segment,
            Extents extents,
            int index,
            long limit,
            Gathering gathering,
            Turn<SegmentCommand, SegmentReply> turn) {
        gathering.begin();
        int at = index;
        long inFrame = -1;
        long frameBytes = 0;
        ByteBuf frame = null;
        for (; at < extents.count() && !extents.isInChunk(at) && !gathering.isFull(); at++) {
            long number = extents.frame(at);
            long after = extents.end(at, segment.length());
            if (number > turn.committedFrame() || (after - from > limit && after - extents.offset(at) < after - from)) {
                break;
            }
            if (number != inFrame) {
                frame = turn.frame(number);
                inFrame = number;
                frameBytes += frame == null ? 0 : frame.readableBytes();
            }
            int length = (int) (after - extents.offset(at));
            if (frame == null || (gathering.total() + length > COPIED_BYTES && isCopied(gathering, frameBytes))) {
                break;
            }
            gathering.add(frame, extents.position(at), length);
        }
        if (!gathering.isEmpty()) {
            if (gathering.total() < REFERRED_BYTES || isCopied(gathering, frameBytes)) {
                gathering.copy();
            }
            to += gathering.total();
            try {
                join(gathering.end());
            } catch (OutOfMemoryError e) {
                release();
                throw e;
            }
        }
        return at;
    }

    /** Returns whether to copy, because the pieces are small or slices would pin more than twice their size. */
    private static boolean isCopied(Gathering gathering, long frameBytes) {
        return !gathering.isEmpty() && (!gathering.refers() || frameBytes > 2L * gathering.total());
    }

    private void join(ByteBuf more) {
        if (bytes == null) {
            bytes = more;
        } else if (bytes instanceof CompositeByteBuf joined) {
            joined.addFlattenedComponents(true, more);
        } else {
            bytes = allocator
                    .compositeBuffer(Gathering.MAX_PIECES)
                    .addComponent(true, bytes)
                    .addFlattenedComponents(true, more);
        }
    }

    /** Returns the gathered bytes and transfers ownership to the caller. The batch must not be empty. */
    ByteBuf take() {
        ByteBuf all = bytes;
        if (all == null) {
            throw new IllegalStateException("batch is empty");
        }
        bytes = null;
        return all;
    }

    void release() {
        if (bytes != null) {
            bytes.release();
            bytes = null;
        }
    }
}
