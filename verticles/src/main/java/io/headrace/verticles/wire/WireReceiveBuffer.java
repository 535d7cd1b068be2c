/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the bytes that a connection has received but not yet parsed. Memory is allocated only for data that has
 * arrived, with little overhead, and never based on a length field.
 *
 * <p>Large reads stay in the socket's pooled buffers, so a large append is not copied until it reaches its partition.
 * All other data is copied to the heap and garbage collected, so its lifetime need not be tracked.
 */
final class WireReceiveBuffer {
    /** Buffers below this size are coalesced, because their overhead would outweigh their data. */
    private static final int COALESCE_THRESHOLD_BYTES = 4 << 10;

    private static final int MAX_COALESCED_BYTES = 64 << 10;

    private record Piece(ByteBuf bytes, boolean isPooled) {
        void release() {
            if (isPooled) {
                bytes.release();
            }
        }
    }

    private final Deque<Piece> pieces = new ArrayDeque<>(2);
    private int bytes;

    /** The last buffer if small reads can be appended to it, otherwise null. */
    private @Nullable ByteBuf coalesceBuffer;

    /**
     * Takes ownership of a buffer read from the socket.
     *
     * @param canRetain whether there is capacity to retain the pooled buffer
     */
    void add(ByteBuf read, boolean canRetain) {
        int size = read.readableBytes();
        bytes += size;
        if (canRetain && shouldRetain(read, size)) {
            pieces.addLast(new Piece(read, true));
            coalesceBuffer = null;
            return;
        }
        try {
            if (size >= COALESCE_THRESHOLD_BYTES || (size > 0 && pieces.isEmpty())) {
                pieces.addLast(new Piece(readCopy(read, size), false));
                coalesceBuffer = null;
            } else if (size > 0) {
                coalesce(read);
            }
        } finally {
            read.release();
        }
    }

    /** Budgets count only the bytes in use, so a pooled buffer is retained only if it is at least half used. */
    private static boolean shouldRetain(ByteBuf buffer, int size) {
        return size >= COALESCE_THRESHOLD_BYTES && size >= buffer.capacity() / 2;
    }

    private static ByteBuf readCopy(ByteBuf buffer, int size) {
        byte[] copy = new byte[size];
        buffer.readBytes(copy);
        return Unpooled.wrappedBuffer(copy);
    }

    int readableBytes() {
        return bytes;
    }

    /** Returns the {@code int} at {@code offset} without consuming it. */
    int getInt(int offset) {
        ByteBuf first = first();
        if (first.readableBytes() >= offset + Integer.BYTES) {
            return first.getInt(first.readerIndex() + offset);
        }
        int value = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            value = (value << Byte.SIZE) | (getByte(offset + i) & 0xff);
        }
        return value;
    }

    /** Returns the {@code long} at {@code offset} without consuming it. */
    long getLong(int offset) {
        return (long) getInt(offset) << Integer.SIZE | Integer.toUnsignedLong(getInt(offset + Integer.BYTES));
    }

    /** Returns a view of the next {@code size} bytes, which is valid until they are consumed and needs no release. */
    ByteBuf peek(int size) {
        CompositeByteBuf view = new CompositeByteBuf(UnpooledByteBufAllocator.DEFAULT, false, Integer.MAX_VALUE);
        pieces.forEach(piece -> view.addComponent(true, piece.bytes.slice()));
        return view.writerIndex(size);
    }

    /** Discards the next {@code size} bytes. */
    void skip(int size) {
        bytes -= size;
        for (int left = size; left > 0; ) {
            int part = Math.min(left, first().readableBytes());
            first().skipBytes(part);
            dropFirstIfEmpty();
            left -= part;
        }
    }

    /**
     * Consumes and returns the next {@code size} bytes.
     *
     * @param retained collects the pooled buffers that back the result, which is valid until they are released. If
     *     null, the result is on the heap and needs no release
     */
    ByteBuf take(int size, @Nullable RetainedBuffers retained) {
        bytes -= size;
        if (size == 0) {
            return Unpooled.EMPTY_BUFFER;
        }
        if (first().readableBytes() >= size) {
            return takeFromFirst(size, retained);
        }
        CompositeByteBuf view = new CompositeByteBuf(UnpooledByteBufAllocator.DEFAULT, false, Integer.MAX_VALUE);
        for (int left = size; left > 0; ) {
            int part = Math.min(left, first().readableBytes());
            view.addComponent(true, takeFromFirst(part, retained));
            left -= part;
        }
        return view;
    }

    /** Copies a small remainder so that it does not pin a large buffer. Must be called when parsing pauses. */
    void compact() {
        if (pieces.size() == 1
                && coalesceBuffer == null
                && (bytes < COALESCE_THRESHOLD_BYTES || bytes < first().capacity() / 4)) {
            Piece remainder = pieces.removeFirst();
            coalesce(remainder.bytes);
            remainder.release();
        }
    }

    void clear() {
        pieces.forEach(Piece::release);
        pieces.clear();
        coalesceBuffer = null;
        bytes = 0;
    }

    private ByteBuf first() {
        return pieces.getFirst().bytes;
    }

    private void coalesce(ByteBuf piece) {
        ByteBuf target = coalesceBuffer;
        int size = piece.readableBytes();
        if (target == null || target.writableBytes() < size) {
            // Grow with the data received, so that a slow peer's frame needs few buffers and wastes little space.
            int capacity = Math.max(size, Math.min(MAX_COALESCED_BYTES, Math.max(256, bytes)));
            target = Unpooled.buffer(capacity, capacity);
            pieces.addLast(new Piece(target, false));
            coalesceBuffer = target;
        }
        target.writeBytes(piece);
    }

    private byte getByte(int offset) {
        int skipped = 0;
        for (Piece each : pieces) {
            ByteBuf piece = each.bytes;
            if (offset - skipped < piece.readableBytes()) {
                return piece.getByte(piece.readerIndex() + offset - skipped);
            }
            skipped += piece.readableBytes();
        }
        throw new IndexOutOfBoundsException("offset " + offset + " is out of bounds for length " + bytes);
    }

    private ByteBuf takeFromFirst(int size, @Nullable RetainedBuffers retained) {
        Piece first = pieces.getFirst();
        ByteBuf taken;
        if (!first.isPooled) {
            // A request can wait for its peer indefinitely, and must not pin more memory than it is charged for.
            boolean wouldPin = retained == null && first.bytes.capacity() - size > FlowControl.REQUEST_OVERHEAD;
            taken = wouldPin ? readCopy(first.bytes, size) : first.bytes.readSlice(size);
        } else if (retained != null && shouldRetain(first.bytes, size)) {
            taken = retained.readSlice(first.bytes, size);
        } else {
            taken = readCopy(first.bytes, size);
        }
        dropFirstIfEmpty();
        return taken;
    }

    private void dropFirstIfEmpty() {
        if (!first().isReadable()) {
            pieces.removeFirst().release();
            if (pieces.isEmpty()) {
                coalesceBuffer = null;
            }
        }
    }
}
