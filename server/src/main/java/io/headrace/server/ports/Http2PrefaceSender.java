/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Accepts connections on a gRPC port until the server starts, and sends each the server preface, a SETTINGS frame (RFC
 * 9113, section 3.4). With the preface, client calls wait for a response. Without it they fail, and after one second of
 * failures the Pravega client backs off for ten seconds. The server later sends its own settings, which HTTP/2 allows
 * at any time.
 */
final class Http2PrefaceSender {
    /**
     * A SETTINGS frame: length 6, type 4, no flags, stream 0, and MAX_CONCURRENT_STREAMS (3) = 100. This matches the
     * server's limit; a client with more open calls would be disconnected when the server takes over.
     */
    private static final byte[] SETTINGS = {0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 100};

    /** Maximum number of accepted connections. Further ones wait in the listen backlog, as on the other ports. */
    private static final int MAX_CONNECTIONS = 1024;

    private final ServerSocketChannel port;
    private final Selector selector;
    private final CompletableFuture<List<SocketChannel>> accepted;
    private volatile boolean isOpen = true;

    /** Starts accepting connections on a dedicated thread. */
    Http2PrefaceSender(ServerSocketChannel port) throws IOException {
        this.port = port;
        port.configureBlocking(false);
        this.selector = Selector.open();
        this.accepted = CompletableFuture.supplyAsync(
                this::acceptConnections, task -> new Thread(task, "http2-preface").start());
    }

    /**
     * Stops accepting and returns the pending connections. Ownership of the connections and the server socket passes to
     * the caller.
     */
    List<SocketChannel> close() {
        isOpen = false;
        selector.wakeup();
        return accepted.join();
    }

    private List<SocketChannel> acceptConnections() {
        List<SocketChannel> clients = new ArrayList<>();
        try (selector) {
            port.register(selector, SelectionKey.OP_ACCEPT);
            while (isOpen && clients.size() < MAX_CONNECTIONS) {
                selector.select(key -> {});
                SocketChannel client = port.accept();
                if (client != null) {
                    sendPreface(client);
                    clients.add(client);
                }
            }
        } catch (IOException e) {
            // For example too many open files. Further connections wait in the backlog.
            return clients;
        }
        return clients;
    }

    private static void sendPreface(SocketChannel client) {
        try {
            client.write(ByteBuffer.wrap(SETTINGS));
        } catch (IOException e) {
            // The client has disconnected; the server will detect that later.
        }
    }
}
