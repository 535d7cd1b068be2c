/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.ProtocolException;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.WireFormatException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Splits segment bytes into events. An event received in one buffer is returned as a slice. A fragmented event is
 * reassembled in a buffer that grows with the received data, regardless of its declared length. Not thread-safe.
 */
public final class EventFrameBuffer {
    private static final int FIRST_BYTES = 1024;

    private final int maxEventBytes;
    private final Deque<ByteBuf> pieces = new ArrayDeque<>();

    /** The partially assembled event, or null if the next piece starts at an event boundary. */
    private @Nullable ByteBuf begun;

    private long heldBytes;

    public EventFrameBuffer(int maxEventBytes) {
        this.maxEventBytes = maxEventBytes;
    }

    /** Returns the number of unconsumed bytes. */
    public long heldBytes() {
        return heldBytes;
    }

    /** Returns the declared payload size of the partial event, or 0 if no complete header is buffered. */
    public int begunBytes() {
        ByteBuf start = begun;
        return start == null || start.readableBytes() < EventFrames.HEADER_BYTES ? 0 : length(start);
    }

    public void add(ByteBuf bytes) {
        pieces.add(bytes);
        heldBytes += bytes.readableBytes();
    }

    /** Discards all buffered bytes. Called when subsequent data is not contiguous. */
    public void clear() {
        pieces.clear();
        begun = null;
        heldBytes = 0;
    }

    /**
     * Returns the next event's payload, or null if it is incomplete.
     *
     * @throws ProtocolException if the event is malformed or too large
     */
    public @Nullable ByteBuf next() {
        for (ByteBuf piece = pieces.peek(); piece != null; piece = pieces.peek()) {
            ByteBuf start = begun;
            if (start != null) {
                take(start, piece);
            }
            ByteBuf event = read(start == null ? piece : start);
            if (event != null) {
                begun = null;
                heldBytes -= EventFrames.sizeOf(event);
            } else if (start == null) {
                begun = Unpooled.buffer(FIRST_BYTES).writeBytes(piece);
            }
            if (!piece.isReadable()) {
                pieces.remove();
            }
            if (event != null) {
                return event;
            }
        }
        return null;
    }

    private @Nullable ByteBuf read(ByteBuf from) {
        try {
            return EventFrames.read(from, maxEventBytes);
        } catch (WireFormatException e) {
            throw new ProtocolException("invalid event frame: " + e.getMessage(), e);
        }
    }

    /**
     * Copies bytes from {@code piece}, up to the end of the event. The capacity grows by doubling, so it stays
     * proportional to the received data.
     */
    private static void take(ByteBuf start, ByteBuf piece) {
        int missing = missing(start);
        int bytes = Math.min(missing, piece.readableBytes());
        if (start.writableBytes() < bytes) {
            long doubled = Math.max(2L * start.capacity(), (long) start.writerIndex() + bytes);
            start.capacity((int) Math.min(doubled, (long) start.writerIndex() + missing));
        }
        start.writeBytes(piece, bytes);
    }

    /** Returns the number of bytes needed to complete the event, or its header if that is incomplete. */
    private static int missing(ByteBuf start) {
        int there = start.readableBytes();
        int needed =
                there < EventFrames.HEADER_BYTES ? EventFrames.HEADER_BYTES : EventFrames.HEADER_BYTES + length(start);
        return needed - there;
    }

    private static int length(ByteBuf start) {
        return start.getInt(start.readerIndex() + Integer.BYTES);
    }
}
