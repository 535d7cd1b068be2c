/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** A ZooKeeper proxy that can drop the connection instead of forwarding a write request or its response. */
public final class LossyProxy implements AutoCloseable {
    /** ZooKeeper opcodes of the requests that may be dropped. All other requests must be forwarded. */
    private static final int CREATE = 1;

    private static final int DELETE = 2;

    private static final int SET_DATA = 5;

    public enum Loss {
        NONE,
        /** The connection is dropped before the server receives the request. */
        REQUEST,
        /** The connection is dropped after the server has executed the request. */
        RESPONSE
    }

    private final String host;
    private final int port;
    private final ServerSocket serverSocket;
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private final AtomicReference<Loss> next = new AtomicReference<>(Loss.NONE);
    private final AtomicInteger losses = new AtomicInteger();
    private volatile boolean blocked;
    private volatile String path = "";

    private LossyProxy(String host, int port) throws IOException {
        this.host = host;
        this.port = port;
        this.serverSocket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    /** Starts listening on a free port. */
    public static LossyProxy to(String address) throws IOException {
        int colon = address.lastIndexOf(':');
        LossyProxy proxy = new LossyProxy(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
        proxy.run(proxy::accept);
        return proxy;
    }

    public String address() {
        return "127.0.0.1:" + serverSocket.getLocalPort();
    }

    /** Drops the request or response of the next write. */
    public void dropNext(Loss loss) {
        dropNext(loss, "");
    }

    /** Drops the request or response of the next write to a znode whose path contains {@code pathPart}. */
    public void dropNext(Loss loss, String pathPart) {
        path = pathPart;
        next.set(loss);
    }

    /** Closes all connections and rejects new ones until {@link #unblock} is called. */
    public void block() throws IOException {
        blocked = true;
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    public void unblock() {
        blocked = false;
    }

    /** Returns the number of connections dropped by injected losses. */
    public int losses() {
        return losses.get();
    }

    @Override
    public void close() {
        try {
            serverSocket.close();
            for (Socket socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept() throws IOException {
        while (true) {
            Socket client = serverSocket.accept();
            sockets.add(client);
            if (blocked) {
                client.close();
                continue;
            }
            Socket server = new Socket(host, port);
            sockets.add(server);
            AtomicInteger droppedXid = new AtomicInteger(Integer.MIN_VALUE);
            run(() -> forwardRequests(client, server, droppedXid));
            run(() -> forwardResponses(client, server, droppedXid));
        }
    }

    private void forwardRequests(Socket client, Socket server, AtomicInteger droppedXid) throws IOException {
        try (client;
                server) {
            DataInputStream in = new DataInputStream(client.getInputStream());
            DataOutputStream out = new DataOutputStream(server.getOutputStream());
            boolean connected = false;
            while (true) {
                byte[] packet = read(in);
                int type = connected ? readInt(packet, 4) : 0;
                connected = true;
                if ((type == CREATE || type == DELETE || type == SET_DATA)
                        && new String(packet, StandardCharsets.ISO_8859_1).contains(path)) {
                    Loss loss = next.getAndSet(Loss.NONE);
                    if (loss == Loss.REQUEST) {
                        losses.incrementAndGet();
                        return;
                    }
                    if (loss == Loss.RESPONSE) {
                        droppedXid.set(readInt(packet, 0));
                    }
                }
                write(out, packet);
            }
        }
    }

    private void forwardResponses(Socket client, Socket server, AtomicInteger droppedXid) throws IOException {
        try (client;
                server) {
            DataInputStream in = new DataInputStream(server.getInputStream());
            DataOutputStream out = new DataOutputStream(client.getOutputStream());
            boolean connected = false;
            while (true) {
                byte[] packet = read(in);
                if (connected && readInt(packet, 0) == droppedXid.get()) {
                    losses.incrementAndGet();
                    return;
                }
                connected = true;
                write(out, packet);
            }
        }
    }

    private static byte[] read(DataInputStream in) throws IOException {
        byte[] packet = new byte[in.readInt()];
        in.readFully(packet);
        return packet;
    }

    private static void write(DataOutputStream out, byte[] packet) throws IOException {
        out.writeInt(packet.length);
        out.write(packet);
        out.flush();
    }

    private static int readInt(byte[] packet, int offset) {
        int value = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            value = (value << Byte.SIZE) | (packet[offset + i] & 0xff);
        }
        return value;
    }

    private interface IoTask {
        void run() throws IOException;
    }

    /** Runs a task on a daemon thread until its sockets are closed. */
    private void run(IoTask task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException e) {
                        // Expected when a socket is closed.
                    }
                },
                "lossy-proxy");
        thread.setDaemon(true);
        thread.start();
    }
}
