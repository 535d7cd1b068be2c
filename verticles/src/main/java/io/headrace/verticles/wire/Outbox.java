/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.vertx.Sockets;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.vertx.core.net.NetSocket;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Buffers encoded replies and writes them to the socket, one write at a time. Replies added during a write are batched
 * into the next one to save system calls. Confined to the connection's event loop.
 */
final class Outbox {
    private static final int INITIAL_CAPACITY = 512;

    private static final long UNKNOWN_PROGRESS = -1;

    private final NetSocket socket;
    private final WireCounters counters;
    private final Supplier<ByteBudget> unsent;
    private final Runnable onWritten;

    /** Small replies are appended to this buffer. */
    private @Nullable ByteBuf tail;

    /** The data before the tail; null until a large buffer is added. */
    private @Nullable CompositeByteBuf pieces;

    private int bytesInFlight;
    private boolean closed;

    /** The number of bytes that this outbox has reserved in {@link #unsent}. */
    private int reserved;

    /** Progress of the current write at the last check, in bytes. */
    private long lastProgress = UNKNOWN_PROGRESS;

    /** The {@link System#nanoTime} at which {@link #lastProgress} last changed. */
    private long lastProgressNanos;

    /**
     * @param unsent returns the budget charged for buffered bytes
     * @param onWritten called after each write, whether or not it succeeded
     */
    Outbox(NetSocket socket, WireCounters counters, Supplier<ByteBudget> unsent, Runnable onWritten) {
        this.socket = socket;
        this.counters = counters;
        this.unsent = unsent;
        this.onWritten = onWritten;
    }

    /** Returns the buffer into which the next small reply is encoded. */
    ByteBuf tail() {
        ByteBuf current = tail;
        if (current == null) {
            current = PooledByteBufAllocator.DEFAULT.directBuffer(INITIAL_CAPACITY);
            tail = current;
        }
        return current;
    }

    /** Appends bytes without copying them, and takes ownership of them. */
    void add(ByteBuf bytes) {
        CompositeByteBuf current = pieces;
        if (current == null) {
            current = PooledByteBufAllocator.DEFAULT.compositeDirectBuffer(Integer.MAX_VALUE);
            pieces = current;
        }
        ByteBuf before = tail;
        if (before != null) {
            tail = null;
            current.addComponent(true, before);
        }
        current.addFlattenedComponents(true, bytes);
        updateReservation();
    }

    /** Returns the number of bytes that are buffered or being written. */
    int pendingBytes() {
        return bytesInFlight + unsentBytes();
    }

    /** Writes all buffered replies. If a write is in progress, they are written when it completes. */
    void flush() {
        updateReservation();
        if (closed || bytesInFlight > 0 || unsentBytes() == 0) {
            return;
        }
        ByteBuf bytes = takeAll();
        bytesInFlight = bytes.readableBytes();
        lastProgress = UNKNOWN_PROGRESS;
        counters.bytesSent.add(bytesInFlight);
        Sockets.write(socket, bytes).onComplete(result -> {
            bytesInFlight = 0;
            if (result.succeeded()) {
                flush();
            } else {
                close();
            }
            onWritten.run();
        });
    }

    /** Discards unsent data. Must be called no later than when the socket closes. */
    void close() {
        closed = true;
        takeAll().release();
        updateReservation();
    }

    /** Returns how long the current write has been stalled, as observed by successive calls. */
    long nanosWithoutProgress(long now) {
        if (bytesInFlight == 0) {
            return 0;
        }
        long progress = Sockets.progress(socket);
        if (progress != lastProgress) {
            lastProgress = progress;
            lastProgressNanos = now;
        }
        return now - lastProgressNanos;
    }

    private void updateReservation() {
        int bytes = closed ? 0 : pendingBytes();
        unsent.get().resize(reserved, bytes);
        reserved = bytes;
    }

    private int unsentBytes() {
        return (tail == null ? 0 : tail.readableBytes()) + (pieces == null ? 0 : pieces.readableBytes());
    }

    private ByteBuf takeAll() {
        CompositeByteBuf before = pieces;
        ByteBuf last = tail;
        pieces = null;
        tail = null;
        if (before == null) {
            return last == null ? Unpooled.EMPTY_BUFFER : last;
        }
        return last == null ? before : before.addComponent(true, last);
    }
}
