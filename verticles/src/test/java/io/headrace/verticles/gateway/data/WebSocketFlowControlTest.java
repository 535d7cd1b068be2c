/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.security.AccessService;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.DataOptions;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketClientOptions;
import io.vertx.core.http.WebSocketFrame;
import io.vertx.ext.web.Router;
import io.vertx.junit5.VertxExtension;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests WebSocket ping timeouts and inbound backpressure. */
@ExtendWith(VertxExtension.class)
@Tag("long")
final class WebSocketFlowControlTest {
    private static final String HANDSHAKE = """
            GET /v1/socket HTTP/1.1\r
            Host: x\r
            Connection: Upgrade\r
            Upgrade: websocket\r
            Sec-WebSocket-Version: 13\r
            Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r
            \r
            """;

    /** Small socket buffers limit the data in transit. */
    private static final int BUFFER_BYTES = 64 << 10;

    /** Sends each message as a single frame. */
    private WebSocketClient sender;

    /** Connects lazily to an unreachable address. */
    private final HeadraceClient client = HeadraceClient.connect(URI.create("tcp://127.0.0.1:1"));

    /** Effectively disables the ping timer, so that tests trigger ticks manually. */
    private static final DataOptions OPTIONS = DataOptions.DEFAULT.withPingMillis(TimeUnit.DAYS.toMillis(1));

    /** A budget that fits only one message across all connections. */
    private static final DataOptions SMALL_BUDGET = new DataOptions(
            OPTIONS.maxMessageBytes(),
            OPTIONS.maxMessageBytes(),
            1 << 30,
            OPTIONS.pingMillis(),
            Set.of(),
            OPTIONS.clock());

    private static final String LARGE_MESSAGE = PeerMessage.response("publish", "p")
            .put("stream", "a/b")
            .put("text", "x".repeat(1_000_000))
            .encode();

    private Context context;

    private record RunningGateway(DataApi api, int port) {}

    private RunningGateway gateway;
    private Vertx vertx;

    @BeforeEach
    void listen(Vertx vertx) throws Exception {
        this.vertx = vertx;
        sender = vertx.createWebSocketClient(new WebSocketClientOptions()
                .setSendBufferSize(BUFFER_BYTES)
                .setReceiveBufferSize(BUFFER_BYTES)
                .setMaxFrameSize(2 << 20));
        context = vertx.getOrCreateContext();
        gateway = listen(OPTIONS);
    }

    private RunningGateway listen(DataOptions data) throws Exception {
        return listen(data, client);
    }

    private RunningGateway listen(DataOptions data, HeadraceClient client) throws Exception {
        Promise<RunningGateway> listening = Promise.promise();
        context.runOnContext(nothing -> {
            Router router = Router.router(vertx);
            DataApi api = DataApi.mount(new ApiRouter(router, vertx, AccessService.OPEN), vertx, client, data);
            HttpServerOptions options = new HttpServerOptions()
                    .setWebSocketClosingTimeout(1)
                    .setSendBufferSize(BUFFER_BYTES)
                    .setReceiveBufferSize(BUFFER_BYTES)
                    .setMaxWebSocketFrameSize(2 << 20)
                    .setMaxWebSocketMessageSize(data.maxMessageBytes());
            vertx.createHttpServer(options)
                    .requestHandler(router)
                    .listen(0, "127.0.0.1")
                    .map(server -> new RunningGateway(api, server.actualPort()))
                    .onComplete(listening);
        });
        return listening.future().await(HANG_SECONDS, TimeUnit.SECONDS);
    }

    /** Simulates one ping interval. */
    private void tick() {
        context.runOnContext(nothing -> gateway.api().tick());
    }

    @AfterEach
    void tearDown() throws Exception {
        client.close();
    }

    @Test
    void redirectsOpenAndNewSocketsWhileLinkIsBroken() {
        AtomicBoolean isBroken = new AtomicBoolean();
        context.runOnContext(nothing -> gateway.api().redirectSocketsWhile(isBroken::get));
        CompletableFuture<Integer> stalled = publishUntilClosed();
        isBroken.set(true);
        assertThat(stalled.join()).isEqualTo(1013);
        assertThat(publishUntilClosed().join()).isEqualTo(1013);
    }

    /** Sends an event that the gateway cannot write, and returns the close code. */
    private CompletableFuture<Integer> publishUntilClosed() {
        CompletableFuture<Integer> code = new CompletableFuture<>();
        WebSocket socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + gateway.port() + "/v1/socket"), new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onClose(WebSocket from, int status, String reason) {
                        code.complete(status);
                        return WebSocket.Listener.super.onClose(from, status, reason);
                    }
                })
                .join();
        var unused = socket.sendText(
                PeerMessage.response("publish", "p")
                        .put("stream", "a/b")
                        .put("text", "x")
                        .encode(),
                true);
        return code.orTimeout(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void keepsConnectionThatRespondsToPings() throws Exception {
        Semaphore responses = new Semaphore(0);
        Semaphore pings = new Semaphore(0);
        Semaphore pongs = new Semaphore(0);
        AtomicInteger closeCount = new AtomicInteger();
        WebSocket socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + gateway.port() + "/v1/socket"), new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onText(WebSocket from, CharSequence text, boolean isLast) {
                        responses.release();
                        return WebSocket.Listener.super.onText(from, text, isLast);
                    }

                    @Override
                    public CompletionStage<?> onPing(WebSocket from, ByteBuffer message) {
                        pings.release();
                        return WebSocket.Listener.super.onPing(from, message);
                    }

                    @Override
                    public CompletionStage<?> onPong(WebSocket from, ByteBuffer message) {
                        pongs.release();
                        return WebSocket.Listener.super.onPong(from, message);
                    }

                    @Override
                    public CompletionStage<?> onClose(WebSocket from, int status, String reason) {
                        closeCount.incrementAndGet();
                        return WebSocket.Listener.super.onClose(from, status, reason);
                    }
                })
                .get(HANG_SECONDS, TimeUnit.SECONDS);
        // Make a round trip first, because the server pings only registered sessions.
        socket.sendText(PeerMessage.response("unsubscribe", "s").encode(), true).get(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(responses.tryAcquire(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        for (int i = 0; i < 20; i++) {
            tick();
            assertThat(pings.tryAcquire(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
            // The client has sent its pong automatically. This round trip ensures that the server has received it.
            socket.sendPing(ByteBuffer.allocate(0)).get(HANG_SECONDS, TimeUnit.SECONDS);
            assertThat(pongs.tryAcquire(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        }
        assertThat(closeCount).hasValue(0);
        socket.abort();
    }

    @Test
    void closesConnectionAfterPingTimeout() throws Exception {
        try (Socket socket = connect()) {
            var unused = vertx.setPeriodic(10, timer -> tick());
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1))
                    .contains("ping timeout");
        }
    }

    /** Opens a raw socket and performs the WebSocket handshake. */
    private Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), gateway.port());
        socket.getOutputStream().write(HANDSHAKE.getBytes(StandardCharsets.US_ASCII));
        InputStream in = socket.getInputStream();
        String response = "";
        while (!response.endsWith("\r\n\r\n")) {
            int next = in.read();
            assertThat(next).isNotNegative();
            response += (char) next;
        }
        assertThat(response).startsWith("HTTP/1.1 101 ");
        return socket;
    }

    /** Frames are written as ISO 8859-1 strings and use a zero mask. */
    @ParameterizedTest
    @CsvSource({
        // A text message with one character split across two frames, followed by an ISO 8859-1 letter.
        "1007, '\u0001\u0081\0\0\0\0\u00c3\u0080\u0082\0\0\0\0\u00a9\u00e9', text must be UTF-8",
        // The start of a 1 TiB frame.
        "1009, '\u0081\u00ff\0\0\1\0\0\0\0\0\0\0\0\0xxx', message must be at most 1048576 bytes",
        "1002, '\u0083\u0081\0\0\0\0x', reserved opcode 3"
    })
    void sendsCloseReasonForInvalidFrames(int code, String frames, String reason) throws Exception {
        try (Socket socket = connect()) {
            socket.getOutputStream().write(frames.getBytes(StandardCharsets.ISO_8859_1));
            byte[] response = socket.getInputStream().readAllBytes();
            assertThat(response[0]).isEqualTo((byte) 0x88);
            assertThat(response[2] << Byte.SIZE | Byte.toUnsignedInt(response[3]))
                    .isEqualTo(code);
            assertThat(new String(response, StandardCharsets.ISO_8859_1)).contains(reason);
        }
    }

    @Test
    void pausesReadsAtInFlightLimit() throws Exception {
        assertThat(countAcceptedMessages(gateway.port())).isLessThan(10);
    }

    @Test
    void pausesReadsWhileAwaitingCapacity() throws Exception {
        assertThat(countAcceptedMessages(listen(SMALL_BUDGET).port())).isLessThan(10);
    }

    @Test
    void limitsConcurrentLargeMessages() throws Exception {
        int port = listen(SMALL_BUDGET).port();
        Semaphore sent = new Semaphore(0);
        for (int i = 0; i < 40; i++) {
            sender.connect(port, "127.0.0.1", "/v1/socket")
                    .await(HANG_SECONDS, TimeUnit.SECONDS)
                    .writeTextMessage(LARGE_MESSAGE)
                    .onSuccess(done -> sent.release());
        }
        assertThat(countUntilIdle(sent)).isLessThan(10);
    }

    /** The peer keeps responding to pings while its message is incomplete. */
    @Test
    void closesConnectionWithIncompleteMessage() throws Exception {
        var socket = sender.connect(gateway.port(), "127.0.0.1", "/v1/socket").await(HANG_SECONDS, TimeUnit.SECONDS);
        Semaphore pings = new Semaphore(0);
        AtomicBoolean isClosed = new AtomicBoolean();
        socket.frameHandler(frame -> pings.release());
        socket.closeHandler(nothing -> {
            isClosed.set(true);
            pings.release();
        });
        var unused = socket.writeFrame(WebSocketFrame.textFrame("x".repeat(500_000), false))
                .await(HANG_SECONDS, TimeUnit.SECONDS);
        for (int i = 0; i < 20 && !isClosed.get(); i++) {
            tick();
            assertThat(pings.tryAcquire(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        }
        assertThat(isClosed).isTrue();
    }

    /** Returns how many of 40 messages of 1 MB the server reads while none can be stored. */
    private int countAcceptedMessages(int port) throws Exception {
        var socket = sender.connect(port, "127.0.0.1", "/v1/socket").await(HANG_SECONDS, TimeUnit.SECONDS);
        Semaphore sent = new Semaphore(0);
        for (int i = 0; i < 40; i++) {
            socket.writeTextMessage(LARGE_MESSAGE).onSuccess(done -> sent.release());
        }
        return countUntilIdle(sent);
    }

    /** The limit applies even if the subscriptions have already been cancelled. */
    @Test
    void pausesReadsWithTooManyPendingCalls() throws Exception {
        // The first responses arrive at the deadline.
        try (HeadraceClient impatient = HeadraceClient.connect(
                ClientOptions.of(URI.create("tcp://127.0.0.1:1")).withDeadline(Duration.ofSeconds(15)))) {
            var socket = sender.connect(listen(OPTIONS, impatient).port(), "127.0.0.1", "/v1/socket")
                    .await(HANG_SECONDS, TimeUnit.SECONDS);
            Semaphore ended = new Semaphore(0);
            socket.textMessageHandler(response -> ended.release());
            String subscribe = PeerMessage.response("subscribe", "s")
                    .put("stream", "a/b")
                    .put("permits", 1)
                    .encode();
            String unsubscribe = PeerMessage.response("unsubscribe", "s").encode();
            for (int i = 0; i < 200; i++) {
                var unused = socket.writeTextMessage(subscribe);
                unused = socket.writeTextMessage(unsubscribe);
            }
            assertThat(countUntilIdle(ended)).isLessThanOrEqualTo(64);
        }
    }

    /** Each ping queues a pong that the peer does not read. */
    @Test
    void pausesReadsWhenPeerDoesNotRead() throws Exception {
        var socket = sender.connect(gateway.port(), "127.0.0.1", "/v1/socket").await(HANG_SECONDS, TimeUnit.SECONDS);
        socket.pause();
        int pings = 100_000;
        Semaphore sent = new Semaphore(0);
        for (int i = 0; i < pings; i++) {
            socket.writePing(Buffer.buffer(new byte[100])).onSuccess(done -> sent.release());
        }
        assertThat(countUntilIdle(sent)).isLessThan(pings);
        // Otherwise, the close frame would be stuck behind the unread data.
        socket.resume();
    }

    /** Counts permits until none arrives for one second. */
    private static int countUntilIdle(Semaphore permits) throws InterruptedException {
        assertThat(permits.tryAcquire(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        int count = 1;
        while (permits.tryAcquire(1, TimeUnit.SECONDS)) {
            count++;
        }
        return count;
    }
}
