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
 * Stands between clients and a port of the server, at the same port of another loopback address, and cuts all connections at once
 * after each so many bytes, wherever that is in a command. What was on its way in either direction is lost.
 */
final class CuttingProxy implements AutoCloseable {
    /** Where clients are sent; what is bound to 127.0.0.1 does not take this. */
    static final String HOST = "127.0.0.2";

    private static final int PIECE_BYTES = 16 << 10;

    /** No command has this type. */
    private static final int NONE = Integer.MIN_VALUE;

    private final ServerSocket listening;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> open = Collections.synchronizedList(new ArrayList<>());
    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();
    private final AtomicLong swallowed = new AtomicLong();

    // Guarded by this object.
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

    /** Cuts so many times from now on, each time after so many bytes in both directions, or up to twice as many. */
    synchronized void cut(int times, int afterBytes) {
        cutsLeft = times;
        minBytes = afterBytes;
        bytesLeft = next();
    }

    synchronized int cutsLeft() {
        return cutsLeft;
    }

    /** Cuts once in place of the next command of this type, which has to be a small one among small ones. */
    synchronized void lose(int type) {
        lostType = type;
    }

    /** The same, but nobody comes through any more until {@link #mend}. */
    synchronized void loseAll(int fromType) {
        lostType = fromType;
        staysCut = true;
    }

    synchronized void mend() {
        staysCut = false;
        isCut = false;
    }

    /** The connections that are open now stay open and pass nothing on any more, as if the other machine were gone. */
    void silence() {
        synchronized (open) {
            silent.addAll(open);
        }
    }

    /** How many bytes silent connections have not passed on. */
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
            // Closed.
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
            // The server is down; the client tries again.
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
            // Cut, or closed by the other side.
        }
        abort(from);
        abort(to);
    }

    /** How many of these bytes may pass; fewer than all if it is time to cut. */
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

    /** Closes so that neither side gets what was not delivered. */
    private static void abort(Socket socket) {
        try {
            socket.setSoLinger(true, 0);
            socket.close();
        } catch (IOException e) {
            // It was closed.
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
        cutAll();
        threads.shutdownNow();
    }
}
