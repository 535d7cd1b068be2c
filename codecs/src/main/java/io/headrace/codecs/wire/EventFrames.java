/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes events in segment format. Events are stored consecutively, each as i32 0, i32 length and payload.
 */
public final class EventFrames {
    /** Size of the header before each event, in bytes. */
    public static final int HEADER_BYTES = 8;

    /**
     * Maximum size of an event in a single append, in bytes, excluding the header. Larger events require multiple
     * appends.
     */
    public static final int MAX_EVENT = 8 << 20;

    static final int TYPE = 0;

    private EventFrames() {}

    /** Returns the event size in bytes, including the header. */
    public static int sizeOf(ByteBuf event) {
        return HEADER_BYTES + event.readableBytes();
    }

    /** Returns whether eight bytes are an event header. If so, their value is the payload length. */
    public static boolean isHeader(long header) {
        return header >= 0 && header <= Integer.MAX_VALUE - HEADER_BYTES;
    }

    /** Writes the event with its header. Does not modify the indexes of {@code event}. */
    public static void write(ByteBuf out, ByteBuf event) {
        int length = event.readableBytes();
        out.writeInt(TYPE);
        out.writeInt(length);
        out.writeBytes(event, event.readerIndex(), length);
    }

    /** Writes the event with its header. */
    public static void write(ByteBuf out, byte[] event) {
        out.writeInt(TYPE);
        out.writeInt(event.length);
        out.writeBytes(event);
    }

    /** Writes an event that consists of two parts, with its header. */
    public static void write(ByteBuf out, byte[] value, byte[] trailer) {
        out.writeInt(TYPE);
        out.writeInt(value.length + trailer.length);
        out.writeBytes(value);
        if (trailer.length > 0) {
            out.writeBytes(trailer);
        }
    }

    /** Like {@link #write(ByteBuf, byte[], byte[])}. Does not change the position of {@code value}. */
    public static void write(ByteBuf out, ByteBuffer value, byte[] trailer) {
        out.writeInt(TYPE).writeInt(value.remaining() + trailer.length);
        out.writeBytes(value.duplicate()).writeBytes(trailer);
    }

    /**
     * Reads the event at the reader index.
     *
     * @param maxLength the maximum event size in bytes; other clients may have written events of up to 2 GiB
     * @return an unretained slice of {@code in}, or null if the event is incomplete, in which case no bytes are
     *     consumed
     * @throws WireFormatException if the header is invalid or the event exceeds {@code maxLength}
     */
    public static @Nullable ByteBuf read(ByteBuf in, int maxLength) {
        if (in.readableBytes() < HEADER_BYTES) {
            return null;
        }
        int type = in.getInt(in.readerIndex());
        int length = in.getInt(in.readerIndex() + 4);
        if (type != TYPE || length < 0 || length > maxLength) {
            throw new WireFormatException(
                    "invalid or oversized event: type " + type + ", length " + length + " (maximum " + maxLength + ")");
        }
        if (in.readableBytes() - HEADER_BYTES < length) {
            return null;
        }
        return in.skipBytes(HEADER_BYTES).readSlice(length);
    }
}
