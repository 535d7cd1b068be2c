/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.wire.AppendCommand.AppendBlock;
import io.headrace.codecs.wire.AppendCommand.AppendBlockEnd;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/** Encodes each outgoing append as an {@link AppendBlock} followed by an {@link AppendBlockEnd}. */
public final class AppendBlockEncoder {
    /** Size of the frame header and writer ID that precede the block data. */
    private static final int BLOCK_HEADER_BYTES = FrameHeader.BYTES + 16;

    /** Maximum data size of an append in bytes, including event headers. */
    public static final int MAX_DATA = FrameHeader.MAX_FRAME - BLOCK_HEADER_BYTES;

    private AppendBlockEncoder() {}

    /**
     * Encodes complete events as one append, which the server stores and acknowledges atomically.
     *
     * @param events one or more events without headers, each at most {@link EventFrames#MAX_EVENT} bytes, and at most
     *     {@link #MAX_DATA} bytes in total with headers; the buffers are copied and their indexes are not modified
     * @param lastEventNumber the number of the last event; must increase for each writer
     * @param requestId the request ID of the writer's {@link AppendCommand.SetupAppend}
     */
    public static ByteBuf encode(
            ByteBufAllocator allocator, UUID writerId, List<ByteBuf> events, long lastEventNumber, long requestId) {
        if (events.isEmpty()) {
            throw new IllegalArgumentException("append must contain at least one event");
        }
        long size = 0;
        for (ByteBuf event : events) {
            if (event.readableBytes() > EventFrames.MAX_EVENT) {
                throw new IllegalArgumentException(
                        "event size must be at most " + EventFrames.MAX_EVENT + " bytes, got " + event.readableBytes());
            }
            size += EventFrames.sizeOf(event);
        }
        if (size > MAX_DATA) {
            throw new IllegalArgumentException("append size must be at most " + MAX_DATA + " bytes, got " + size);
        }
        AppendBlockEnd end = new AppendBlockEnd(
                writerId, (int) size, Unpooled.EMPTY_BUFFER, events.size(), lastEventNumber, requestId);
        return encode(allocator, end, out -> {
            for (ByteBuf event : events) {
                EventFrames.write(out, event);
            }
        });
    }

    /**
     * Encodes an append whose data is written directly into the frame by a callback, avoiding an intermediate copy.
     *
     * @param end the block end, which specifies the data size (at most {@link #MAX_DATA}) and carries no data itself
     * @param data must write exactly the specified number of bytes
     */
    public static ByteBuf encode(ByteBufAllocator allocator, AppendBlockEnd end, Consumer<ByteBuf> data) {
        int size = end.sizeOfWholeEvents();
        if (size < 0 || size > MAX_DATA) {
            throw new IllegalArgumentException("append size must be between 0 and " + MAX_DATA + " bytes, got " + size);
        }
        int total = BLOCK_HEADER_BYTES + size + WireEncoder.sizeOf(end);
        ByteBuf out = allocator.buffer(total, total);
        WireEncoder.encode(new AppendBlock(end.writerId(), Unpooled.EMPTY_BUFFER), out);
        out.setInt(FrameHeader.LENGTH_OFFSET, BLOCK_HEADER_BYTES - FrameHeader.BYTES + size);
        data.accept(out);
        if (out.writerIndex() != BLOCK_HEADER_BYTES + size) {
            out.release();
            throw new IllegalArgumentException("append data does not match the declared size of " + size + " bytes");
        }
        WireEncoder.encode(end, out);
        return out;
    }
}
