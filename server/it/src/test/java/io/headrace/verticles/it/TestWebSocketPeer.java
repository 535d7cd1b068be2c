/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.EventPointer;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A JDK WebSocket client that queues received messages. */
public final class TestWebSocketPeer implements WebSocket.Listener, AutoCloseable {
    public static final String JSON = "headrace.json.v2";
    public static final String BINARY = "headrace.binary.v2";

    final AtomicInteger recalls = new AtomicInteger();
    private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
    private final BlockingQueue<Buffer> receivedBytes = new LinkedBlockingQueue<>();
    private final StringBuilder part = new StringBuilder();
    private Buffer bytes = Buffer.buffer();
    private final boolean isReading;
    public final WebSocket socket;

    TestWebSocketPeer() {
        this(true, JSON);
    }

    TestWebSocketPeer(boolean isReading, String protocol) {
        this(isReading, protocol, uri());
    }

    public TestWebSocketPeer(boolean isReading, String protocol, URI uri) {
        this(isReading, protocol, uri, GatewayTest.HTTP.newWebSocketBuilder());
    }

    /** Connects as a proxy does for the client at an address. */
    public TestWebSocketPeer(URI uri, String address) {
        this(true, JSON, uri, GatewayTest.HTTP.newWebSocketBuilder().header("X-Forwarded-For", address));
    }

    private TestWebSocketPeer(boolean isReading, String protocol, URI uri, WebSocket.Builder builder) {
        this.isReading = isReading;
        socket = builder.subprotocols(protocol).buildAsync(uri, this).join();
        assertThat(socket.getSubprotocol()).isEqualTo(protocol);
    }

    /** Connects with an {@code Authorization} header. */
    public static TestWebSocketPeer authorized(URI uri, String authorization) {
        return new TestWebSocketPeer(
                true, JSON, uri, GatewayTest.HTTP.newWebSocketBuilder().header("Authorization", authorization));
    }

    static URI uri() {
        return URI.create("ws://" + GatewayTest.server.http().getAuthority() + "/v1/socket");
    }

    public static JsonObject message(String op, String id) {
        return new JsonObject().put("op", op).put("id", id);
    }

    @Override
    public void onOpen(WebSocket opened) {
        if (isReading) {
            opened.request(Long.MAX_VALUE);
        }
    }

    @Override
    public CompletionStage<?> onText(WebSocket from, CharSequence text, boolean isLast) {
        part.append(text);
        if (isLast) {
            // A recall needs no reaction, and can arrive at any time.
            if (part.indexOf("{\"op\":\"recall\"") != 0) {
                received.add(part.toString());
            } else {
                recalls.incrementAndGet();
            }
            part.setLength(0);
        }
        return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<?> onBinary(WebSocket from, ByteBuffer data, boolean isLast) {
        byte[] copy = new byte[data.remaining()];
        data.get(copy);
        bytes.appendBytes(copy);
        if (isLast) {
            receivedBytes.add(bytes);
            bytes = Buffer.buffer();
        }
        return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<?> onClose(WebSocket closed, int status, String reason) {
        received.add("closed " + status);
        return CompletableFuture.completedStage(null);
    }

    @Override
    public void onError(WebSocket failed, Throwable cause) {
        received.add("error: " + cause);
    }

    public TestWebSocketPeer send(JsonObject message) {
        return send(message.encode());
    }

    public TestWebSocketPeer send(String text) {
        socket.sendText(text, true).join();
        return this;
    }

    public String next() throws InterruptedException {
        String next = received.poll(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(next).as("the next message").isNotNull();
        return next;
    }

    /** Returns the next message, or null if none is queued. */
    @Nullable
    String poll() {
        return received.poll();
    }

    /** Asserts that the next message acknowledges a plain publish request, with the event's pointer. */
    void expectPublished(String id) throws InterruptedException {
        JsonObject response = nextJson();
        assertThat(response).isEqualTo(message("published", id).put("pointer", response.getString("pointer")));
        assertThat(EventPointer.parse(response.getString("pointer")).offset()).isNotNegative();
    }

    public JsonObject nextJson() throws InterruptedException {
        return new JsonObject(next());
    }

    /** Sends a message of the binary protocol. */
    public TestWebSocketPeer send(int op, JsonObject fields, byte[] event) {
        socket.sendBinary(ByteBuffer.wrap(encodeBinary(op, fields, event).getBytes()), true)
                .join();
        return this;
    }

    /** Encodes a message of the binary protocol. */
    static Buffer encodeBinary(int op, JsonObject fields, byte[] event) {
        byte[] header = fields.encode().getBytes(StandardCharsets.UTF_8);
        return Buffer.buffer()
                .appendByte((byte) 2)
                .appendByte((byte) op)
                .appendInt(header.length)
                .appendBytes(header)
                .appendBytes(event);
    }

    Buffer nextBytes() throws InterruptedException {
        Buffer next = receivedBytes.poll(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(next).as("the next message").isNotNull();
        return next;
    }

    @Override
    public void close() {
        socket.abort();
    }
}
