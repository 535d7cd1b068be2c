/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.ByteBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.vertx.core.net.NetSocket;
import org.jspecify.annotations.Nullable;

/**
 * Collects encoded replies and writes them to the socket, one write at a time. Replies that are added during a write go
 * into the next one, so that many share a system call. This also keeps buffers out of the queue of Vert.x, which does
 * not release them when a connection dies. Confined to the connection's event loop.
 */
final class Outbox {
    private static final int FIRST_BYTES = 512;

    private static final long NOT_SEEN = -1;

    private final NetSocket socket;
    private final WireCounters counters;
    private final ByteBudget unsent;
    private final Runnable written;

    /** Small replies are appended to this buffer. */
    private @Nullable ByteBuf tail;

    /** Everything before the tail, once a larger piece was added. */
    private @Nullable CompositeByteBuf pieces;

    private int bytesInFlight;
    private boolean closed;

    /** Bytes of this outbox that are reserved in {@link #unsent}. */
    private int reserved;

    /** Bytes of the current write that the socket had taken when last checked. */
    private long lastTaken = NOT_SEEN;

    /** When {@link #lastTaken} last changed, by the nano clock. */
    private long lastTakenAt;

    /**
     * @param unsent counts the bytes held here
     * @param written called after each write, also after one that failed
     */
    Outbox(NetSocket socket, WireCounters counters, ByteBudget unsent, Runnable written) {
        this.socket = socket;
        this.counters = counters;
        this.unsent = unsent;
        this.written = written;
    }

    /** The buffer to encode the next small reply into. */
    ByteBuf tail() {
        ByteBuf current = tail;
        if (current == null) {
            current = PooledByteBufAllocator.DEFAULT.directBuffer(FIRST_BYTES);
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
        count();
    }

    /** Bytes that the peer has not taken yet. */
    int pendingBytes() {
        return bytesInFlight + unsentBytes();
    }

    /** Writes all collected replies. If a write is under way, they follow when it ends. */
    void flush() {
        count();
        if (closed || bytesInFlight > 0 || unsentBytes() == 0) {
            return;
        }
        ByteBuf bytes = takeAll();
        bytesInFlight = bytes.readableBytes();
        lastTaken = NOT_SEEN;
        counters.bytesSent.add(bytesInFlight);
        Sockets.write(socket, bytes).onComplete(result -> {
            bytesInFlight = 0;
            if (result.succeeded()) {
                flush();
            } else {
                close();
            }
            written.run();
        });
    }

    /** Drops what was not sent; to be called at the latest when the socket is closed. */
    void close() {
        closed = true;
        takeAll().release();
        count();
    }

    /** How long the peer has taken nothing of the current write, as observed by successive calls. */
    long nanosWithoutProgress(long now) {
        if (bytesInFlight == 0) {
            return 0;
        }
        long taken = Sockets.progress(socket);
        if (taken != lastTaken) {
            lastTaken = taken;
            lastTakenAt = now;
        }
        return now - lastTakenAt;
    }

    private void count() {
        int bytes = closed ? 0 : pendingBytes();
        unsent.resize(reserved, bytes);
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
