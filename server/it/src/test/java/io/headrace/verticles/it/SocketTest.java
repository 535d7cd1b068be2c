/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.core.http.WebSocketConnectOptions;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.WebSocketHandshakeException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests publishing and subscribing with the JDK WebSocket client. */
final class SocketTest extends GatewayTest {

    private JsonObject publish(String id, String key, String text) {
        return message("publish", id)
                .put("stream", scope + "/a")
                .put("key", key)
                .put("text", text);
    }

    private JsonObject subscribe(String id, String from, int permits) {
        return message("subscribe", id)
                .put("positions", "event")
                .put("stream", scope + "/a")
                .put("from", from)
                .put("permits", permits);
    }

    private static List<String> texts(TestWebSocketPeer peer, int count) throws InterruptedException {
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            JsonObject event = peer.nextJson();
            assertThat(event.getString("op")).as(event.encode()).isEqualTo("event");
            texts.add(event.getString("text"));
        }
        return texts;
    }

    @Test
    void limitsDeliveryToPermits() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer publisher = new TestWebSocketPeer();
                TestWebSocketPeer subscriber = new TestWebSocketPeer()) {
            subscriber.send(subscribe("s", "earliest", 2));
            assertThat(subscriber.nextJson()).isEqualTo(message("subscribed", "s"));
            for (int i = 0; i < 10; i++) {
                publisher.send(publish("p" + i, "k", "event-" + i));
            }
            for (int i = 0; i < 10; i++) {
                publisher.expectPublished("p" + i);
            }
            assertThat(texts(subscriber, 2)).containsExactly("event-0", "event-1");
            subscriber.send(message("permit", "s").put("permits", 3));
            assertThat(texts(subscriber, 3)).containsExactly("event-2", "event-3", "event-4");
            // Any excess events would arrive before this response.
            subscriber.send(message("unsubscribe", "s"));
            assertThat(subscriber.nextJson()).isEqualTo(message("ended", "s"));
        }
    }

    @Test
    void resumesFromEventPosition() throws Exception {
        createStream("a", 4);
        int count = 1_000;
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int i = 0; i < count; i++) {
                peer.send(publish("", "key-" + i % 7, Integer.toString(i)));
            }
            for (int i = 0; i < count; i++) {
                assertThat(peer.nextJson().getString("op")).isEqualTo("published");
            }
            List<Integer> all = new ArrayList<>();
            String from = "earliest";
            while (all.size() < count) {
                String id = "from-" + all.size();
                peer.send(subscribe(id, from, 125));
                assertThat(peer.nextJson()).containsAll(message("subscribed", id));
                for (int i = 0; i < 125; i++) {
                    JsonObject event = peer.nextJson();
                    all.add(Integer.parseInt(event.getString("text")));
                    from = event.getString("position");
                }
                peer.send(message("unsubscribe", id));
                assertThat(peer.nextJson()).isEqualTo(message("ended", id));
            }
            for (int key = 0; key < 7; key++) {
                int residue = key;
                assertThat(all.stream().filter(i -> i % 7 == residue).toList()).isSorted();
            }
            assertThat(all).doesNotHaveDuplicates().hasSize(count);
        }
    }

    @Test
    void losesNoEventsWhenReconnectingBeforeFirstEvent() throws Exception {
        createStream("a", 2);
        try (TestWebSocketPeer first = new TestWebSocketPeer();
                TestWebSocketPeer second = new TestWebSocketPeer()) {
            String from = first.send(subscribe("s", "latest", 0)).nextJson().getString("position");
            first.send(publish("p", "k", "between"));
            first.expectPublished("p");
            second.send(subscribe("s", from, 1));
            assertThat(second.nextJson()).isEqualTo(message("subscribed", "s").put("position", from));
            assertThat(texts(second, 1)).containsExactly("between");
        }
    }

    @Test
    void endsSubscriptionOnSealedStream() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(publish("p", "k", "last"));
            peer.expectPublished("p");
            seal("a");
            peer.send(subscribe("s", "earliest", 10));
            assertThat(peer.nextJson()).isEqualTo(message("subscribed", "s"));
            assertThat(texts(peer, 1)).containsExactly("last");
            assertThat(peer.nextJson()).isEqualTo(message("ended", "s"));
            peer.send(subscribe("s", "latest", 10));
            assertThat(peer.nextJson().getString("position")).startsWith("position:");
            assertThat(peer.nextJson()).isEqualTo(message("ended", "s"));
            peer.send(publish("p", "k", "later"));
            assertThat(peer.nextJson().getInteger("status")).isEqualTo(409);
        }
    }

    @Test
    void rejectsInvalidMessagesWithoutClosing() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertError(peer, "not JSON", 400, null);
            assertError(peer, "[]", 400, null);
            assertError(peer, "{}", 400, "op");
            assertError(peer, message("dance", "x").encode(), 400, "op");
            assertError(peer, new JsonObject().put("op", 7).encode(), 400, "op");
            assertError(peer, publish("x", "k", "t").put("keey", "k").encode(), 400, "keey");
            assertError(peer, publish("x", "k", "t").put("stream", "nowhere").encode(), 400, "stream");
            assertError(
                    peer, publish("x", "k", "t").put("stream", scope + "/none").encode(), 404, null);
            assertError(peer, publish("x", "k", "t").put("base64", "AA==").encode(), 400, "text");
            assertError(
                    peer, message("publish", "x").put("stream", scope + "/a").encode(), 400, "text");
            assertError(peer, subscribe("x".repeat(65), "latest", 1).encode(), 400, "id");
            assertError(peer, subscribe("x", "yesterday", 1).encode(), 400, "from");
            createStream("b", 1);
            String otherStreamCut = get(events("b") + "?from=latest").getString("next");
            assertError(peer, subscribe("x", otherStreamCut, 1).encode(), 400, "from");
            assertError(peer, subscribe("x", "latest", -1).encode(), 400, "permits");
            assertError(peer, subscribe("x", "latest", 1).put("permits", 1e300).encode(), 400, "permits");
            for (String from : List.of("latest", "earliest")) {
                assertError(
                        peer,
                        subscribe("x", from, 1).put("stream", scope + "/none").encode(),
                        404,
                        null);
            }
            assertError(peer, message("permit", "x").put("permits", 1).encode(), 400, "id");
            assertError(peer, message("unsubscribe", "x").encode(), 400, "id");
            peer.send(subscribe("s", "earliest", 0));
            assertThat(peer.nextJson()).isEqualTo(message("subscribed", "s"));
            assertError(peer, subscribe("s", "latest", 0).encode(), 400, "id");
            peer.send(publish("p", "k", "still here"));
            peer.expectPublished("p");
        }
    }

    private static void assertError(TestWebSocketPeer peer, String text, int status, @Nullable String field)
            throws InterruptedException {
        JsonObject error = peer.send(text).nextJson();
        assertThat(error.getString("op")).as(text).isEqualTo("error");
        assertThat(error.getInteger("status")).as(text + error).isEqualTo(status);
        assertThat(error.getString("field")).as(text + error).isEqualTo(field);
        assertThat(error.getString("detail")).as(text).isNotEmpty();
    }

    /** Browsers and the JDK fragment large messages; other clients send a single frame. */
    @Test
    void acceptsLargeMessageInSingleFrame() throws Exception {
        createStream("a", 1);
        Vertx vertx = Vertx.vertx();
        WebSocketClient client = vertx.createWebSocketClient(new WebSocketClientOptions().setMaxFrameSize(2 << 20));
        try {
            LinkedBlockingQueue<String> received = new LinkedBlockingQueue<>();
            WebSocket socket = client.connect(
                            TestWebSocketPeer.uri().getPort(),
                            TestWebSocketPeer.uri().getHost(),
                            TestWebSocketPeer.uri().getPath())
                    .onSuccess(opened -> opened.textMessageHandler(received::add)
                            .closeHandler(nothing -> received.add("closed " + opened.closeStatusCode())))
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(HANG_SECONDS, TimeUnit.SECONDS);
            var unused = socket.writeTextMessage(
                    publish("p", "k", "x".repeat(1_000_000)).encode());
            assertThat(received.poll(HANG_SECONDS, TimeUnit.SECONDS))
                    .isEqualTo(message("published", "p")
                            .put("pointer", scope + "/a/0.#epoch.0:0-1000008")
                            .encode());
            unused = socket.writeTextMessage("x".repeat((1 << 20) + 1));
            assertThat(received.poll(HANG_SECONDS, TimeUnit.SECONDS)).isEqualTo("closed 1009");
        } finally {
            close(vertx, client);
        }
    }

    /** Sends a single frame, as Node.js does, that is so large that the peer is still sending when it is rejected. */
    @ParameterizedTest
    @ValueSource(strings = {TestWebSocketPeer.JSON, TestWebSocketPeer.BINARY})
    void acknowledgesEventsPrecedingOversizedMessage(String protocol) throws Exception {
        createStream("a", 1);
        Vertx vertx = Vertx.vertx();
        WebSocketClient client = vertx.createWebSocketClient(new WebSocketClientOptions().setMaxFrameSize(1 << 30));
        try {
            LinkedBlockingQueue<String> received = new LinkedBlockingQueue<>();
            WebSocketConnectOptions server = new WebSocketConnectOptions()
                    .setHost(TestWebSocketPeer.uri().getHost())
                    .setPort(TestWebSocketPeer.uri().getPort())
                    .setURI(TestWebSocketPeer.uri().getPath())
                    .addSubProtocol(protocol);
            WebSocket socket = client.connect(server)
                    .onSuccess(opened -> opened.frameHandler(frame -> {
                        if (frame.isClose()) {
                            received.add(frame.closeStatusCode() + " " + frame.closeReason());
                        } else if (!frame.isPing()) {
                            received.add(frame.textData());
                        }
                    }))
                    .await(HANG_SECONDS, TimeUnit.SECONDS);
            for (int i = 0; i < 10; i++) {
                JsonObject message = publish("p" + i, "k", "x");
                var unused = protocol.equals(TestWebSocketPeer.JSON)
                        ? socket.writeTextMessage(message.encode())
                        : socket.writeBinaryMessage(
                                TestWebSocketPeer.encodeBinary(1, without(message, "op", "text"), new byte[1]));
            }
            Buffer large = Buffer.buffer(new byte[20 << 20]);
            var unused = protocol.equals(TestWebSocketPeer.JSON)
                    ? socket.writeTextMessage(large.toString())
                    : socket.writeBinaryMessage(large);
            for (int i = 0; i < 10; i++) {
                assertThat(received.poll(HANG_SECONDS, TimeUnit.SECONDS))
                        .contains("\"id\":\"p" + i + "\"")
                        .doesNotContain("status");
            }
            assertThat(received.poll(HANG_SECONDS, TimeUnit.SECONDS))
                    .isEqualTo("1009 message must be at most 1048576 bytes");
        } finally {
            close(vertx, client);
        }
    }

    /**
     * Also keeps the client reachable until the test ends, because Vert.x closes the connections of a garbage-collected
     * client.
     */
    private static void close(Vertx vertx, WebSocketClient client) throws TimeoutException {
        var unused = client.close().await(HANG_SECONDS, TimeUnit.SECONDS);
        unused = vertx.close().await(HANG_SECONDS, TimeUnit.SECONDS);
    }

    private static JsonObject without(JsonObject message, String... fields) {
        List.of(fields).forEach(message::remove);
        return message;
    }

    @Test
    void closesConnectionOnWrongFrameTypeOrSize() throws Exception {
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.socket.sendBinary(ByteBuffer.allocate(10), true).join();
            assertThat(peer.next()).isEqualTo("closed 1003");
        }
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send("x".repeat((1 << 20) + 1));
            assertThat(peer.next()).isEqualTo("closed 1009");
        }
    }

    @Test
    void rejectsForeignOrigin() {
        assertThatThrownBy(() -> HTTP.newWebSocketBuilder()
                        .header("Origin", "http://evil.example")
                        .buildAsync(TestWebSocketPeer.uri(), new java.net.http.WebSocket.Listener() {})
                        .join())
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOfSatisfying(
                        WebSocketHandshakeException.class,
                        failure ->
                                assertThat(failure.getResponse().statusCode()).isEqualTo(403));
    }

    /** Memory per peer must stay small regardless of the number of subscriptions. */
    @Test
    void sharesBufferLimitAcrossSubscriptions() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer slow = new TestWebSocketPeer(false, TestWebSocketPeer.JSON);
                HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.writer(new StreamName(scope, "a"), Serializers.bytes())
                    .writeAll(Flowable.range(0, 1_000).map(i -> new byte[1_000]).map(StreamRecord::of))
                    .blockingAwait();
            long before = bytesRead();
            for (int i = 0; i < 64; i++) {
                slow.send(subscribe("s" + i, "earliest", Integer.MAX_VALUE));
            }
            long last = before;
            long now = bytesRead();
            // Wait until reads have almost stopped.
            while (now == before || now - last > 10_000) {
                TimeUnit.SECONDS.sleep(1);
                last = now;
                now = bytesRead();
            }
            assertThat(now - before).isLessThan(5L << 20);
        }
    }

    /** Backpressure applies to a stalled peer even if it has many permits. */
    @Test
    void limitsReadAheadForSlowPeer() throws Exception {
        createStream("a", 1);
        long before = bytesRead();
        try (TestWebSocketPeer slow = new TestWebSocketPeer(false, TestWebSocketPeer.JSON);
                HeadraceClient client = HeadraceClient.connect(server.controller())) {
            slow.send(subscribe("s", "earliest", Integer.MAX_VALUE));
            client.writer(new StreamName(scope, "a"), Serializers.bytes())
                    .writeAll(
                            Flowable.range(0, 30_000).map(i -> new byte[1_000]).map(StreamRecord::of))
                    .blockingAwait();
            long acknowledgementsAndBuffers = 20L << 20;
            assertThat(bytesRead() - before).isLessThan(acknowledgementsAndBuffers);
        }
    }

    @Test
    void startsSubscriptionBetweenPipelinedPublishes() throws Exception {
        createStream("a", 1);
        for (int round = 0; round < 20; round++) {
            try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
                peer.send(publish("p", "k", "before"))
                        .send(subscribe("s", "latest", 1))
                        .send(publish("p", "k", "after"));

                peer.expectPublished("p");
                assertThat(peer.nextJson().getString("op")).isEqualTo("subscribed");
                assertThat(List.of(peer.nextJson(), peer.nextJson()))
                        .extracting(message -> message.getString("text"))
                        .contains("after");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"headrace.json.v1", "headrace.binary.v1"})
    void closesSocketOfPreviousProtocol(String protocol) throws Exception {
        try (TestWebSocketPeer peer = new TestWebSocketPeer(true, protocol)) {
            assertThat(peer.next()).isEqualTo("closed 1002");
        }
    }

    @Test
    void announcesLargeMessageToPeerWithHeartbeats() throws Exception {
        createStream("a", 1);
        assertStatus(201, post(events("a"), "x".repeat(900_000)));
        try (TestWebSocketPeer peer = new TestWebSocketPeer(
                true, TestWebSocketPeer.JSON, URI.create(TestWebSocketPeer.uri() + "?heartbeat=60"))) {
            peer.send(subscribe("s", "earliest", 1)).next();

            assertThat(peer.nextJson().getInteger("nextSize"))
                    .isEqualTo(peer.next().length());
        }
    }

    @Test
    void selectsCurrentProtocolIfBothAreOffered() {
        java.net.http.WebSocket socket = HTTP.newWebSocketBuilder()
                .subprotocols("headrace.json.v1", TestWebSocketPeer.JSON)
                .buildAsync(TestWebSocketPeer.uri(), new java.net.http.WebSocket.Listener() {})
                .join();
        socket.abort();

        assertThat(socket.getSubprotocol()).isEqualTo(TestWebSocketPeer.JSON);
    }
}
