/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.client;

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
final class CuttingProxy implements AutoCloseable {
    /** The address advertised to clients. It does not conflict with a server bound to 127.0.0.1. */
    static final String HOST = "127.0.0.2";

    private static final int PIECE_BYTES = 16 << 10;

    /** A sentinel that matches no command type. */
    private static final int NONE = Integer.MIN_VALUE;

    private final ServerSocket listening;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> open = Collections.synchronizedList(new ArrayList<>());
    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();
    private final AtomicLong swallowed = new AtomicLong();

    // Guarded by this.
    private final Random random = new Random(7);
    private int minBytes;
    private int cutsLeft;
    private int bytesLeft;
    private int lostType = NONE;
    private boolean staysCut;
    private boolean isCut;

    private CuttingProxy(ServerSocket listening) {
        this.listening = listening;
    }

    static CuttingProxy before(int port) {
        try {
            ServerSocket listening = new ServerSocket();
            listening.setReuseAddress(true);
            listening.bind(new InetSocketAddress(HOST, port));
            CuttingProxy proxy = new CuttingProxy(listening);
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
    synchronized void cut(int times, int afterBytes) {
        cutsLeft = times;
        minBytes = afterBytes;
        bytesLeft = next();
    }

    synchronized int cutsLeft() {
        return cutsLeft;
    }

    /**
     * Drops the next command of the given type and disconnects. Detection works only if that command and its neighbours
     * are small.
     */
    synchronized void lose(int type) {
        lostType = type;
    }

    /** Like {@link #lose}, but also rejects new connections until {@link #mend} is called. */
    synchronized void loseAll(int fromType) {
        lostType = fromType;
        staysCut = true;
    }

    synchronized void mend() {
        staysCut = false;
        isCut = false;
    }

    /** Discards all traffic on the current connections without closing them, simulating an unreachable host. */
    void silence() {
        synchronized (open) {
            silent.addAll(open);
        }
    }

    /** Returns the number of bytes discarded on blackholed connections. */
    long swallowedBytes() {
        return swallowed.get();
    }

    private synchronized boolean isCut() {
        return isCut;
    }

    synchronized boolean hasLost() {
        return lostType == NONE;
    }

    private int next() {
        return minBytes + random.nextInt(minBytes);
    }

    private void accept() {
        try {
            while (true) {
                connect(listening.accept());
            }
        } catch (IOException e) {
            // The proxy was closed.
        }
    }

    private void connect(Socket client) {
        if (isCut()) {
            abort(client);
            return;
        }
        try {
            Socket server = new Socket(InetAddress.getLoopbackAddress(), listening.getLocalPort());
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
        byte[] piece = new byte[PIECE_BYTES];
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int read = in.read(piece); read >= 0; read = in.read(piece)) {
                if (silent.contains(from)) {
                    swallowed.addAndGet(read);
                    continue;
                }
                int passed = take(piece, read);
                out.write(piece, 0, passed);
                if (passed < read) {
                    cutAll();
                }
            }
        } catch (IOException e) {
            // Reset by the proxy or closed by the peer.
        }
        abort(from);
        abort(to);
    }

    /** Returns the number of bytes to forward. A result less than {@code bytes} triggers a disconnect. */
    private synchronized int take(byte[] piece, int bytes) {
        if (lostType != NONE && has(lostType, ByteBuffer.wrap(piece, 0, bytes))) {
            lostType = NONE;
            isCut = staysCut;
            return 0;
        }
        if (cutsLeft == 0) {
            return bytes;
        }
        bytesLeft -= bytes;
        if (bytesLeft >= 0) {
            return bytes;
        }
        int passed = bytes + bytesLeft;
        cutsLeft--;
        bytesLeft = next();
        return passed;
    }

    private static boolean has(int type, ByteBuffer commands) {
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

    void cutAll() {
        List<Socket> all;
        synchronized (open) {
            all = List.copyOf(open);
            open.clear();
        }
        all.forEach(CuttingProxy::abort);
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
        listening.close();
        cutAll();
        threads.shutdownNow();
    }
}
