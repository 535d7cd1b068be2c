/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.net;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One misbehaving client with many connections to a test server. Each connection sends a fixed sequence of bytes without
 * waiting for responses, and then stays open. Runs on a thread of its own until it is closed.
 */
public final class ConnectionFlood implements AutoCloseable {

    /** Small socket buffers make a connection that does not read stall early. */
    private static final int BUFFER_BYTES = 16 << 10;

    private final Selector selector;
    private final List<SocketChannel> channels = new ArrayList<>();
    private final CompletableFuture<String> firstResponse = new CompletableFuture<>();
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final Thread thread = new Thread(this::run, "connection-flood");
    private final InetSocketAddress server;
    private volatile boolean isClosed;

    /** @param port a port on the loopback interface */
    public ConnectionFlood(int port) throws IOException {
        this.server = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        this.selector = Selector.open();
    }

    /**
     * Opens connections. Must be called before {@link #start}.
     *
     * @param upgrade an HTTP request whose response head precedes the payload, or an empty string
     * @param payload the bytes that each connection sends
     * @param reads whether the connections read, and discard, their responses
     */
    public void add(int count, String upgrade, byte[] payload, boolean reads) throws IOException {
        List<SocketChannel> added = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            SocketChannel channel = SocketChannel.open();
            channels.add(channel);
            added.add(channel);
            channel.setOption(StandardSocketOptions.SO_LINGER, 0);
            if (!reads) {
                channel.setOption(StandardSocketOptions.SO_RCVBUF, BUFFER_BYTES);
            }
            channel.connect(server);
            channel.write(StandardCharsets.US_ASCII.encode(upgrade));
        }
        for (SocketChannel channel : added) {
            if (!upgrade.isEmpty()) {
                readHead(channel);
            }
            channel.configureBlocking(false)
                    .register(
                            selector,
                            SelectionKey.OP_WRITE | (reads ? SelectionKey.OP_READ : 0),
                            ByteBuffer.wrap(payload));
        }
    }

    private static void readHead(SocketChannel channel) throws IOException {
        ByteBuffer head = ByteBuffer.allocate(BUFFER_BYTES);
        while (!textOf(head).contains("\r\n\r\n")) {
            if (channel.read(head) <= 0) {
                throw new EOFException("incomplete response to the upgrade: " + textOf(head));
            }
        }
    }

    /** Starts sending, and returns once the first round of writes is complete. */
    public void start() {
        thread.start();
        started.join();
    }

    /** Returns the first bytes that any connection has read, in ISO 8859-1. */
    public CompletableFuture<String> firstResponse() {
        return firstResponse;
    }

    /** Encodes a WebSocket text message with a mask of zeros (RFC 6455, section 5.2). */
    public static byte[] textFrame(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteBuffer frame = ByteBuffer.allocate(14 + bytes.length).put((byte) 0x81);
        if (bytes.length < 126) {
            frame.put((byte) (0x80 | bytes.length));
        } else if (bytes.length <= 0xffff) {
            frame.put((byte) 0xfe).putShort((short) bytes.length);
        } else {
            frame.put((byte) 0xff).putLong(bytes.length);
        }
        frame.putInt(0).put(bytes);
        return Arrays.copyOf(frame.array(), frame.position());
    }

    /** Returns the request that opens the gateway's WebSocket. */
    public static String upgradeRequest(String authorization) {
        return "GET /v1/socket HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n" + "Authorization: "
                + authorization + "\r\n\r\n";
    }

    private void run() {
        ByteBuffer input = ByteBuffer.allocate(4 * BUFFER_BYTES);
        try {
            while (!isClosed) {
                selector.select(key -> serve(key, input));
                started.complete(null);
                if (selector.keys().stream().noneMatch(SelectionKey::isValid)) {
                    throw new EOFException("the server has closed all connections");
                }
            }
        } catch (IOException e) {
            started.completeExceptionally(e);
            firstResponse.completeExceptionally(e);
        }
    }

    private void serve(SelectionKey key, ByteBuffer input) {
        SocketChannel channel = (SocketChannel) key.channel();
        try {
            if (key.isWritable()) {
                ByteBuffer payload = (ByteBuffer) key.attachment();
                // The JDK copies all that it is given, even if the socket takes only a part.
                channel.write(payload.limit(Math.min(payload.capacity(), payload.position() + input.capacity())));
                if (payload.position() == payload.capacity()) {
                    key.interestOpsAnd(~SelectionKey.OP_WRITE);
                }
            }
            int read = key.isReadable() ? channel.read(input.clear()) : 0;
            if (read < 0) {
                key.cancel();
            } else if (read > 0 && !firstResponse.isDone()) {
                firstResponse.complete(textOf(input));
            }
        } catch (IOException e) {
            // The server may disconnect this client.
            key.cancel();
        }
    }

    private static String textOf(ByteBuffer filled) {
        return StandardCharsets.ISO_8859_1.decode(filled.duplicate().flip()).toString();
    }

    @Override
    public void close() throws IOException {
        isClosed = true;
        selector.wakeup();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        selector.close();
        for (SocketChannel channel : channels) {
            channel.close();
        }
    }
}
