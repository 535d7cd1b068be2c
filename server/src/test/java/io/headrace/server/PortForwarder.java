/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** Forwards connections from one local port to another, to simulate NAT or container port mapping. */
public final class PortForwarder implements AutoCloseable {
    private final ServerSocket serverSocket;
    private final int target;
    private final AtomicInteger accepted = new AtomicInteger();
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    private PortForwarder(ServerSocket serverSocket, int target) {
        this.serverSocket = serverSocket;
        this.target = target;
    }

    /** Starts forwarding from an ephemeral port to {@code target}. */
    public static PortForwarder to(int target) throws IOException {
        PortForwarder forwarder = new PortForwarder(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()), target);
        forwarder.threads.execute(forwarder::accept);
        return forwarder;
    }

    /** Returns the listening port. */
    public int port() {
        return serverSocket.getLocalPort();
    }

    /** Returns the number of connections accepted so far. */
    public int accepted() {
        return accepted.get();
    }

    private void accept() {
        while (true) {
            try {
                Socket client = serverSocket.accept();
                accepted.incrementAndGet();
                open.add(client);
                threads.execute(() -> connect(client));
            } catch (IOException e) {
                return; // closed
            }
        }
    }

    private void connect(Socket client) {
        try {
            Socket server = new Socket(InetAddress.getLoopbackAddress(), target);
            open.add(server);
            threads.execute(() -> copy(server, client));
            copy(client, server);
        } catch (IOException e) {
            closeQuietly(client);
        }
    }

    private void copy(Socket from, Socket to) {
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            in.transferTo(out);
        } catch (IOException e) {
            // One side closed the connection.
        }
        closeQuietly(from);
        closeQuietly(to);
    }

    private void closeQuietly(Socket socket) {
        open.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            // Already closed.
        }
    }

    /** Closes all open connections but keeps accepting new ones. */
    public void dropConnections() {
        Set.copyOf(open).forEach(this::closeQuietly);
    }

    /** Closes all connections and stops listening. */
    @Override
    public void close() throws IOException {
        serverSocket.close();
        dropConnections();
        threads.shutdownNow();
    }
}
