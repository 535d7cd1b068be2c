/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import io.headrace.codecs.wire.FrameHeader;
import io.headrace.testkit.net.FaultProxy;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.Random;

/**
 * A TCP proxy that resets all connections after a given number of bytes, regardless of command boundaries. In-flight
 * data is lost in both directions. Listens on the server's port number at a different loopback address.
 */
final class DisconnectingProxy implements AutoCloseable {
    /** The address advertised to clients. It does not conflict with a server bound to 127.0.0.1. */
    static final String HOST = "127.0.0.2";

    private final FaultProxy proxy;

    // Guarded by this.
    private final Random random = new Random(7);
    private final Queue<Integer> typesToDrop = new ArrayDeque<>();
    private int minBytes;
    private int remainingDisconnects;
    private int bytesLeft;
    private boolean blockAfterDrop;

    private DisconnectingProxy(int port) {
        proxy = FaultProxy.at(HOST, port);
        proxy.intercept(() -> (direction, bytes, receiver) -> forward(bytes, receiver));
    }

    static DisconnectingProxy start(int port) {
        return new DisconnectingProxy(port);
    }

    /**
     * Schedules {@code times} disconnects, each after one to two times {@code afterBytes} of traffic, counting both
     * directions.
     */
    synchronized void scheduleDisconnects(int times, int afterBytes) {
        remainingDisconnects = times;
        minBytes = afterBytes;
        bytesLeft = nextThreshold();
    }

    synchronized int remainingDisconnects() {
        return remainingDisconnects;
    }

    /**
     * For each type in turn, drops the next command of that type and disconnects. Detection works only if the command
     * and its neighbours are small.
     */
    synchronized void dropNext(int... types) {
        typesToDrop.clear();
        Arrays.stream(types).forEach(typesToDrop::add);
    }

    /** Like {@link #dropNext}, but also rejects new connections until {@link #unblock} is called. */
    synchronized void dropNextAndBlock(int fromType) {
        dropNext(fromType);
        blockAfterDrop = true;
    }

    synchronized void unblock() {
        blockAfterDrop = false;
        proxy.rejectConnections(false);
    }

    /** Discards all traffic on the current connections without closing them, simulating an unreachable host. */
    void blackhole() {
        proxy.blackhole();
    }

    /** Returns the number of bytes discarded on blackholed connections. */
    long discardedBytes() {
        return proxy.discardedBytes();
    }

    synchronized boolean hasDropped() {
        return typesToDrop.isEmpty();
    }

    private int nextThreshold() {
        return minBytes + random.nextInt(minBytes);
    }

    private boolean forward(byte[] bytes, OutputStream receiver) throws IOException {
        int forwarded = bytesToForward(bytes, bytes.length);
        receiver.write(bytes, 0, forwarded);
        if (forwarded < bytes.length) {
            disconnectAll();
        }
        return true;
    }

    /** Returns the number of bytes to forward. A result less than {@code bytes} triggers a disconnect. */
    private synchronized int bytesToForward(byte[] buffer, int bytes) {
        if (!typesToDrop.isEmpty() && containsCommand(typesToDrop.element(), ByteBuffer.wrap(buffer, 0, bytes))) {
            typesToDrop.remove();
            proxy.rejectConnections(blockAfterDrop);
            return 0;
        }
        if (remainingDisconnects == 0) {
            return bytes;
        }
        bytesLeft -= bytes;
        if (bytesLeft >= 0) {
            return bytes;
        }
        int forwarded = bytes + bytesLeft;
        remainingDisconnects--;
        bytesLeft = nextThreshold();
        return forwarded;
    }

    private static boolean containsCommand(int type, ByteBuffer commands) {
        while (commands.remaining() >= FrameHeader.BYTES) {
            if (commands.getInt() == type) {
                return true;
            }
            int length = commands.getInt();
            if (length < 0 || length > commands.remaining()) {
                return false;
            }
            commands.position(commands.position() + length);
        }
        return false;
    }

    void disconnectAll() {
        proxy.resetConnections();
    }

    @Override
    public void close() {
        proxy.close();
    }
}
