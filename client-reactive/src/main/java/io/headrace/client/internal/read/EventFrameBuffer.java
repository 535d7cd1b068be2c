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
    private static final int INITIAL_CAPACITY = 1024;

    private final int maxEventBytes;
    private final Deque<ByteBuf> pieces = new ArrayDeque<>();

    /** The partially assembled event, or null if the next piece starts at an event boundary. */
    private @Nullable ByteBuf partialEvent;

    /** The payload passed to {@link #unread}. */
    private @Nullable ByteBuf unreadEvent;

    private long bufferedBytes;

    public EventFrameBuffer(int maxEventBytes) {
        this.maxEventBytes = maxEventBytes;
    }

    /** Returns the number of unconsumed bytes. */
    public long bufferedBytes() {
        return bufferedBytes;
    }

    /** Returns the declared payload size of the partial event, or 0 if no complete header is buffered. */
    public int partialEventSize() {
        ByteBuf partial = partialEvent;
        return partial == null || partial.readableBytes() < EventFrames.HEADER_BYTES ? 0 : length(partial);
    }

    public void add(ByteBuf bytes) {
        pieces.add(bytes);
        bufferedBytes += bytes.readableBytes();
    }

    /** Discards all buffered bytes. Called when subsequent data is not contiguous. */
    public void clear() {
        pieces.clear();
        partialEvent = null;
        unreadEvent = null;
        bufferedBytes = 0;
    }

    /** Puts back the payload that {@link #next} has just returned. */
    void unread(ByteBuf payload) {
        unreadEvent = payload;
        bufferedBytes += EventFrames.sizeOf(payload);
    }

    /**
     * Returns the next event's payload, or null if it is incomplete.
     *
     * @throws ProtocolException if the event is malformed or too large
     */
    public @Nullable ByteBuf next() {
        ByteBuf unread = unreadEvent;
        if (unread != null) {
            unreadEvent = null;
            bufferedBytes -= EventFrames.sizeOf(unread);
            return unread;
        }
        for (ByteBuf piece = pieces.peek(); piece != null; piece = pieces.peek()) {
            ByteBuf partial = partialEvent;
            if (partial != null) {
                fill(partial, piece);
            }
            ByteBuf event = read(partial == null ? piece : partial);
            if (event != null) {
                partialEvent = null;
                bufferedBytes -= EventFrames.sizeOf(event);
            } else if (partial == null) {
                partialEvent = Unpooled.buffer(INITIAL_CAPACITY).writeBytes(piece);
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

    /** Adds the location and the remedy to a framing error. */
    static ProtocolException errorAt(String segment, long offset, @Nullable String problem) {
        return new ProtocolException("segment " + segment + ", offset " + offset + ": " + problem
                + "; if an event should start there, run headrace verify, with --events for a stream of values");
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
    private static void fill(ByteBuf partial, ByteBuf piece) {
        int missing = missingBytes(partial);
        int bytes = Math.min(missing, piece.readableBytes());
        if (partial.writableBytes() < bytes) {
            long doubled = Math.max(2L * partial.capacity(), (long) partial.writerIndex() + bytes);
            partial.capacity((int) Math.min(doubled, (long) partial.writerIndex() + missing));
        }
        partial.writeBytes(piece, bytes);
    }

    /** Returns the number of bytes needed to complete the event, or its header if that is incomplete. */
    private static int missingBytes(ByteBuf partial) {
        int available = partial.readableBytes();
        int needed = available < EventFrames.HEADER_BYTES
                ? EventFrames.HEADER_BYTES
                : EventFrames.HEADER_BYTES + length(partial);
        return needed - available;
    }

    private static int length(ByteBuf partial) {
        return partial.getInt(partial.readerIndex() + Integer.BYTES);
    }
}
