/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import io.headrace.codecs.wire.FrameHeader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A TCP proxy that resets all connections after a given number of bytes, regardless of command boundaries. In-flight
 * data is lost in both directions. Listens on the server's port number at a different loopback address.
 */
final class DisconnectingProxy implements AutoCloseable {
    /** The address advertised to clients. It does not conflict with a server bound to 127.0.0.1. */
    static final String HOST = "127.0.0.2";

    private static final int BUFFER_BYTES = 16 << 10;

    /** A sentinel that matches no command type. */
    private static final int NONE = Integer.MIN_VALUE;

    private final ServerSocket serverSocket;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> open = Collections.synchronizedList(new ArrayList<>());
    private final Set<Socket> blackholed = ConcurrentHashMap.newKeySet();
    private final AtomicLong discarded = new AtomicLong();

    // Guarded by this.
    private final Random random = new Random(7);
    private int minBytes;
    private int remainingDisconnects;
    private int bytesLeft;
    private int typeToDrop = NONE;
    private boolean blockAfterDrop;
    private boolean isBlocked;

    private DisconnectingProxy(ServerSocket serverSocket) {
        this.serverSocket = serverSocket;
    }

    static DisconnectingProxy start(int port) {
        try {
            ServerSocket serverSocket = new ServerSocket();
            serverSocket.setReuseAddress(true);
            serverSocket.bind(new InetSocketAddress(HOST, port));
            DisconnectingProxy proxy = new DisconnectingProxy(serverSocket);
            proxy.threads.execute(proxy::accept);
            return proxy;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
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
     * Drops the next command of the given type and disconnects. Detection works only if that command and its neighbours
     * are small.
     */
    synchronized void dropNext(int type) {
        typeToDrop = type;
    }

    /** Like {@link #dropNext}, but also rejects new connections until {@link #unblock} is called. */
    synchronized void dropNextAndBlock(int fromType) {
        typeToDrop = fromType;
        blockAfterDrop = true;
    }

    synchronized void unblock() {
        blockAfterDrop = false;
        isBlocked = false;
    }

    /** Discards all traffic on the current connections without closing them, simulating an unreachable host. */
    void blackhole() {
        synchronized (open) {
            blackholed.addAll(open);
        }
    }

    /** Returns the number of bytes discarded on blackholed connections. */
    long discardedBytes() {
        return discarded.get();
    }

    private synchronized boolean isBlocked() {
        return isBlocked;
    }

    synchronized boolean hasDropped() {
        return typeToDrop == NONE;
    }

    private int nextThreshold() {
        return minBytes + random.nextInt(minBytes);
    }

    private void accept() {
        try {
            while (true) {
                connect(serverSocket.accept());
            }
        } catch (IOException e) {
            // The proxy was closed.
        }
    }

    private void connect(Socket client) {
        if (isBlocked()) {
            abort(client);
            return;
        }
        try {
            Socket server = new Socket(InetAddress.getLoopbackAddress(), serverSocket.getLocalPort());
            open.add(client);
            open.add(server);
            threads.execute(() -> copy(client, server));
            threads.execute(() -> copy(server, client));
        } catch (IOException e) {
            // The server is down; the client will retry.
            abort(client);
        }
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                if (blackholed.contains(from)) {
                    discarded.addAndGet(read);
                    continue;
                }
                int forwarded = bytesToForward(buffer, read);
                out.write(buffer, 0, forwarded);
                if (forwarded < read) {
                    disconnectAll();
                }
            }
        } catch (IOException e) {
            // Reset by the proxy or closed by the peer.
        }
        abort(from);
        abort(to);
    }

    /** Returns the number of bytes to forward. A result less than {@code bytes} triggers a disconnect. */
    private synchronized int bytesToForward(byte[] buffer, int bytes) {
        if (typeToDrop != NONE && containsCommand(typeToDrop, ByteBuffer.wrap(buffer, 0, bytes))) {
            typeToDrop = NONE;
            isBlocked = blockAfterDrop;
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
        List<Socket> all;
        synchronized (open) {
            all = List.copyOf(open);
            open.clear();
        }
        all.forEach(DisconnectingProxy::abort);
    }

    /** Resets the connection, discarding undelivered data. */
    private static void abort(Socket socket) {
        try {
            socket.setSoLinger(true, 0);
            socket.close();
        } catch (IOException e) {
            // Already closed.
        }
    }

    @Override
    public void close() throws IOException {
        serverSocket.close();
        disconnectAll();
        threads.shutdownNow();
    }
}
