/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentLabelBuilder;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.tiering.LogRanges;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Data from one segment that is flushed to a chunk in a single write. Once gathered from in-memory frames, the batch is
 * independent of the caches, so it can wait while more frames are read back.
 */
final class FlushBatch {
    /** Maximum number of bytes copied per turn. */
    private static final int MAX_COPY_BYTES = 4 << 20;

    /** Smaller amounts are always copied, because a slice would pin a slab of at least this size. */
    private static final int MIN_SLICE_BYTES = 1 << 20;

    private final ByteBufAllocator allocator;
    private final LogRanges origin;
    private final SegmentLabelBuilder label;
    private final long from;
    private long to;
    private @Nullable ByteBuf bytes;

    /** @param from the segment offset at which the batch starts */
    FlushBatch(ByteBufAllocator allocator, String partition, Segment segment, long from) {
        this.label = new SegmentLabelBuilder(segment, from);
        this.origin = new LogRanges(partition);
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

    /** Returns the location of the gathered bytes in the log. */
    LogRanges origin() {
        return origin;
    }

    SegmentLabelBuilder label() {
        return label;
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
            ExtentList extents,
            int index,
            long limit,
            BufferGatherer gatherer,
            Turn<SegmentCommand, SegmentReply> turn) {
        gatherer.reset();
        long settledLength = segment.settledLength(turn.committedFrame());
        int current = index;
        long currentFrame = -1;
        long frameBytes = 0;
        ByteBuf frame = null;
        for (; current < extents.count() && !extents.isInChunk(current) && !gatherer.isFull(); current++) {
            long number = extents.frame(current);
            long end = extents.end(current, segment.length());
            if (number > turn.committedFrame()
                    || end > settledLength
                    || label.isFull()
                    || (end - from > limit && end - extents.offset(current) < end - from)) {
                break;
            }
            if (number != currentFrame) {
                frame = turn.frame(number);
                currentFrame = number;
                frameBytes += frame == null ? 0 : frame.readableBytes();
            }
            int length = (int) (end - extents.offset(current));
            if (frame == null || (gatherer.total() + length > MAX_COPY_BYTES && shouldCopy(gatherer, frameBytes))) {
                break;
            }
            gatherer.add(frame, extents.position(current), length);
            origin.add(number, extents.position(current), length);
            label.addExtent(frame, extents.position(current), length, end);
        }
        if (!gatherer.isEmpty()) {
            if (gatherer.total() < MIN_SLICE_BYTES || shouldCopy(gatherer, frameBytes)) {
                gatherer.forceCopy();
            }
            to += gatherer.total();
            label.extendTo(to, settledLength);
            try {
                append(gatherer.build());
            } catch (OutOfMemoryError e) {
                release();
                throw e;
            }
        }
        return current;
    }

    /** Returns whether to copy, because the pieces are small or slices would pin more than twice their size. */
    private static boolean shouldCopy(BufferGatherer gatherer, long frameBytes) {
        return !gatherer.isEmpty() && (!gatherer.shouldSlice() || frameBytes > 2L * gatherer.total());
    }

    private void append(ByteBuf data) {
        if (bytes == null) {
            bytes = data;
        } else if (bytes instanceof CompositeByteBuf joined) {
            joined.addFlattenedComponents(true, data);
        } else {
            bytes = allocator
                    .compositeBuffer(BufferGatherer.MAX_PIECES)
                    .addComponent(true, bytes)
                    .addFlattenedComponents(true, data);
        }
    }

    /** Returns the gathered bytes and transfers ownership to the caller. The batch must not be empty. */
    ByteBuf take() {
        ByteBuf result = bytes;
        if (result == null) {
            throw new IllegalStateException("batch is empty");
        }
        bytes = null;
        return result;
    }

    void release() {
        if (bytes != null) {
            bytes.release();
            bytes = null;
        }
    }
}
