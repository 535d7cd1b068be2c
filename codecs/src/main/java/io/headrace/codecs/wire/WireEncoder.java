/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;

/**
 * Encodes commands as frames, including the header and all optional fields. The indexes of a command's buffers are not
 * modified, so a command can be encoded more than once.
 *
 * <p>If a string exceeds 65,535 encoded bytes or the frame exceeds {@link FrameHeader#MAX_FRAME} bytes, the methods
 * throw {@link IllegalArgumentException} before writing or allocating anything.
 */
public final class WireEncoder {
    /** Smaller payloads are always copied, which is cheaper than sending three buffers. */
    private static final int MIN_SHARED_BYTES = 4096;

    private WireEncoder() {}

    /** Returns the command's frame size in bytes, including the header. */
    public static int sizeOf(WireCommand command) {
        return measure(command).frameSize();
    }

    /** Encodes the command at the writer index of {@code out}, expanding the buffer as needed. Copies the payload. */
    public static void encode(WireCommand command, ByteBuf out) {
        int size = sizeOf(command);
        out.ensureWritable(size);
        write(command, size, new FieldWriter.BufferWriter(out, false));
    }

    /** Encodes the command into a new buffer of the exact size. Copies the payload. */
    public static ByteBuf encode(WireCommand command, ByteBufAllocator allocator) {
        int size = sizeOf(command);
        ByteBuf out = allocator.buffer(size, size);
        write(command, size, new FieldWriter.BufferWriter(out, false));
        return out;
    }

    /**
     * Encodes the command without copying its payload, unless the payload is small. Intended for
     * {@link SegmentReply.SegmentRead} and append commands.
     *
     * @return the frame, which takes over one reference to the payload and releases it no later than its own release;
     *     if this method throws, the caller keeps the reference
     */
    public static ByteBuf encodeSharing(WireCommand command, ByteBufAllocator allocator) {
        FieldWriter.SizeCalculator measure = measure(command);
        int size = measure.frameSize();
        ByteBuf payload = measure.payload();
        if (payload == null) {
            return encode(command, allocator);
        }
        boolean share = payload.readableBytes() >= MIN_SHARED_BYTES;
        int copied = share ? size - payload.readableBytes() : size;
        ByteBuf head = allocator.buffer(copied, copied);
        FieldWriter.BufferWriter writer = new FieldWriter.BufferWriter(head, share);
        write(command, size, writer);
        if (!share) {
            payload.release();
            return head;
        }
        return insertPayload(head, writer.payloadIndex(), payload, allocator);
    }

    private static ByteBuf insertPayload(ByteBuf head, int index, ByteBuf payload, ByteBufAllocator allocator) {
        CompositeByteBuf frame = allocator.compositeBuffer(3);
        int tail = head.writerIndex() - index;
        if (tail == 0) {
            return frame.addComponent(true, head).addComponent(true, payload);
        }
        return frame.addComponent(true, head.retainedSlice(0, index))
                .addComponent(true, payload)
                .addComponent(true, head.slice(index, tail));
    }

    private static FieldWriter.SizeCalculator measure(WireCommand command) {
        FieldWriter.SizeCalculator measure = new FieldWriter.SizeCalculator();
        WireCodecRegistry.of(command).write(command, measure);
        return measure;
    }

    private static void write(WireCommand command, int size, FieldWriter.BufferWriter writer) {
        Codec<?> codec = WireCodecRegistry.of(command);
        codec.write(command, writer.i32(codec.code()).i32(size - FrameHeader.BYTES));
    }
}
