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
 * Holds the bytes that a connection has received and not yet parsed. It never allocates for what a length field announces,
 * only for what has arrived, and holds little more memory than that.
 *
 * <p>Large reads stay in the socket's pooled buffers, so that the data of a large append is not copied before its partition
 * does that. All else is copied to the heap and left to the garbage collector: nobody has to know how long it is in use.
 */
final class ReceivedBytes {
    /** Smaller pieces are copied together, because their overhead would outweigh their data. */
    private static final int SMALL = 4 << 10;

    private static final int MAX_COLLECTED = 64 << 10;

    private record Piece(ByteBuf bytes, boolean isPooled) {
        void release() {
            if (isPooled) {
                bytes.release();
            }
        }
    }

    private final Deque<Piece> pieces = new ArrayDeque<>(2);
    private int bytes;

    /** The last piece, if small ones may be copied to its end. */
    private @Nullable ByteBuf collecting;

    /**
     * Takes ownership of what a socket has read.
     *
     * @param mayKeep whether there is room to keep its buffer from the pool
     */
    void add(ByteBuf read, boolean mayKeep) {
        int size = read.readableBytes();
        bytes += size;
        if (mayKeep && isWorthKeeping(read, size)) {
            pieces.addLast(new Piece(read, true));
            collecting = null;
            return;
        }
        try {
            if (size >= SMALL || (size > 0 && pieces.isEmpty())) {
                pieces.addLast(new Piece(readCopy(read, size), false));
                collecting = null;
            } else if (size > 0) {
                collect(read);
            }
        } finally {
            read.release();
        }
    }

    /** Budgets count the bytes in use, so a buffer is only kept from the pool for at least half of its capacity. */
    private static boolean isWorthKeeping(ByteBuf buffer, int size) {
        return size >= SMALL && size >= buffer.capacity() / 2;
    }

    private static ByteBuf readCopy(ByteBuf buffer, int size) {
        byte[] copy = new byte[size];
        buffer.readBytes(copy);
        return Unpooled.wrappedBuffer(copy);
    }

    int readableBytes() {
        return bytes;
    }

    /** The four bytes at {@code offset} from the front, as a number. */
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

    /** The eight bytes at {@code offset} from the front, as a number. */
    long getLong(int offset) {
        return (long) getInt(offset) << Integer.SIZE | Integer.toUnsignedLong(getInt(offset + Integer.BYTES));
    }

    /** Drops {@code size} bytes from the front. */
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
     * Takes {@code size} bytes from the front.
     *
     * @param retained gets the pooled buffers that they lie in: the bytes are valid until these are released. Without it they are
     *     on the heap, and valid for as long as they are reachable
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

    /** To be called when parsing pauses: a small rest must not keep a large buffer alive. */
    void compact() {
        if (pieces.size() == 1 && collecting == null && (bytes < SMALL || bytes < first().capacity() / 4)) {
            Piece rest = pieces.removeFirst();
            collect(rest.bytes);
            rest.release();
        }
    }

    void clear() {
        pieces.forEach(Piece::release);
        pieces.clear();
        collecting = null;
        bytes = 0;
    }

    private ByteBuf first() {
        return pieces.getFirst().bytes;
    }

    private void collect(ByteBuf piece) {
        ByteBuf target = collecting;
        int size = piece.readableBytes();
        if (target == null || target.writableBytes() < size) {
            // Grows with what has arrived: a slow peer's frame takes few pieces, and none is much larger than needed.
            int capacity = Math.max(size, Math.min(MAX_COLLECTED, Math.max(256, bytes)));
            target = Unpooled.buffer(capacity, capacity);
            pieces.addLast(new Piece(target, false));
            collecting = target;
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
        throw new IndexOutOfBoundsException("byte " + offset + " of " + bytes);
    }

    private ByteBuf takeFromFirst(int size, @Nullable RetainedBuffers retained) {
        Piece first = pieces.getFirst();
        ByteBuf taken;
        if (!first.isPooled) {
            taken = first.bytes.readSlice(size);
        } else if (retained != null && isWorthKeeping(first.bytes, size)) {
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
                collecting = null;
            }
        }
    }
}
