/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.control.ControlFixtures.SCOPE;
import static io.headrace.verticles.control.ControlFixtures.STREAM;
import static io.headrace.verticles.control.ControlFixtures.createScope;
import static io.headrace.verticles.control.ControlFixtures.createStream;
import static io.headrace.verticles.control.ControlFixtures.fixed;
import static io.headrace.verticles.control.ControlFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.headrace.codecs.control.CreateScopeStatus;
import io.headrace.codecs.control.ScaleRequest;
import io.headrace.codecs.control.ScaleResponse;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.SegmentRanges;
import io.headrace.security.AccessService;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.security.StoreToken;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.junit5.VertxExtension;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

/** Verifies that a misbehaving peer is logged and disconnected without affecting other connections. */
@ExtendWith(VertxExtension.class)
@Tag("long")
final class HostilePeersTest {
    private TestController controller;
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private Vertx vertx;

    @BeforeEach
    void captureLog(Vertx vertx) {
        this.vertx = vertx;
        controller = withStream(vertx, 2);
        log.start();
        ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).addAppender(log);
    }

    @AfterEach
    void close() {
        assertStillServes();
        ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).detachAppender(log);
        assertThat(lines(Level.ERROR)).isEmpty();
        controller.close();
    }

    private void assertStillServes() {
        assertThat(createScope(controller, SCOPE)).isEqualTo(CreateScopeStatus.Status.SCOPE_EXISTS);
    }

    private List<String> lines(Level level) {
        List<ILoggingEvent> events;
        synchronized (log) {
            events = List.copyOf(log.list);
        }
        return events.stream()
                .filter(event -> event.getLevel() == level)
                // Ignore storage services left running by other tests in this JVM.
                .filter(event -> !event.getLoggerName().startsWith("org.apache."))
                // Ignore messages that the test client logs when its connection closes.
                .filter(event -> !event.getLoggerName().endsWith(".ConnectionBase"))
                // Ignore blocked-thread warnings caused by load on a shared machine.
                .filter(event -> !event.getLoggerName().endsWith(".BlockedThreadChecker"))
                .map(ILoggingEvent::getFormattedMessage)
                .toList();
    }

    /** Waits until {@code count} warnings are logged, and asserts that the last one contains the given text. */
    private void awaitWarnings(int count, String text) {
        eventually(count + " warnings", () -> lines(Level.WARN), warnings -> warnings.size() >= count);
        assertThat(lines(Level.WARN)).hasSize(count).allMatch(line -> line.contains("127.0.0.1:"));
        assertThat(lines(Level.WARN).get(count - 1)).contains(text);
    }

    private Socket connect() throws IOException {
        return connect(controller);
    }

    private static Socket connect(TestController target) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), target.port);
        socket.setSoTimeout(HANG_MILLIS);
        return socket;
    }

    /** Sends bytes and returns all data received before the server closes the connection. */
    private String sendUntilClosed(byte[] bytes) throws IOException {
        return sendUntilClosed(controller, bytes);
    }

    private static String sendUntilClosed(TestController target, byte[] bytes) throws IOException {
        try (Socket socket = connect(target)) {
            OutputStream out = socket.getOutputStream();
            out.write(bytes);
            out.flush();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        } catch (SocketException reset) {
            // A reset also counts as a close; it occurs when the server has unread input.
            return String.valueOf(reset.getMessage());
        }
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Test
    void rejectsPlainHttpWithHint() throws IOException {
        assertThat(sendUntilClosed(ascii("GET / HTTP/1.1\r\nHost: a\r\n\r\n")))
                .startsWith("HTTP/1.1 415 ")
                .contains("gRPC port");
        awaitWarnings(1, "gRPC port");
    }

    /** Simulates a browser request in a DNS rebinding attack. */
    @Test
    void rejectsCallOverHttp1() throws IOException {
        String call = "POST /io.pravega.controller.stream.api.grpc.v1.ControllerService/checkScopeExists HTTP/1.1"
                + "\r\nHost: page.example\r\nContent-Type: application/grpc-web+proto\r\nContent-Length: 5\r\n\r\n";
        assertThat(sendUntilClosed(ascii(call + "\0".repeat(5)))).startsWith("HTTP/1.1 415 ");
        awaitWarnings(1, "gRPC port");
    }

    @Test
    void closesConnectionOnMalformedInput() throws IOException {
        ByteArrayOutputStream dataOnStreamZero = new ByteArrayOutputStream();
        dataOnStreamZero.writeBytes(Http2TestFrames.preface());
        Http2TestFrames.frame(dataOnStreamZero, 0, 0, 0, new byte[3]);
        byte[] random = new byte[1_000];
        new Random(7).nextBytes(random);
        List<byte[]> garbage = List.of(
                ascii("GARBAGE\r\n\r\n"),
                ascii("GET /\0\0 HTTP/1.1\r\nno header\r\n\r\n"),
                ascii("GET /" + "x".repeat(100_000) + " HTTP/1.1\r\n\r\n"),
                dataOnStreamZero.toByteArray(),
                random);
        int warnings = 0;
        for (byte[] bytes : garbage) {
            assertThat(sendUntilClosed(bytes)).hasSizeLessThan(1_000);
            awaitWarnings(++warnings, "Closed connection");
        }
    }

    @Test
    void rejectsOversizedMessage() {
        ScopeInfo large = ScopeInfo.newBuilder().setScope("x".repeat(5 << 20)).build();
        TestController.CallResult<CreateScopeStatus> result =
                controller.call("createScope", large, CreateScopeStatus.getDefaultInstance());
        assertThat(result.status()).isEqualTo(GrpcStatus.RESOURCE_EXHAUSTED);
        TestController.assertReadable(result.text());
        awaitWarnings(1, "exceeds the limit of 4194304 (procedure createScope)");
    }

    @Test
    void rejectsOversizedLengthPrefix() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2TestFrames.request("a"));
        // A second, incomplete call declares a 2 GB message and sends only its first bytes.
        Http2TestFrames.frame(out, Http2TestFrames.HEADERS, 4, 3, Http2TestFrames.headers("a"));
        Http2TestFrames.frame(out, 0, 0, 3, new byte[] {0, 0x7f, -1, -1, -1, 1, 2, 3});
        assertThat(sendUntilClosed(out.toByteArray())).isNotEmpty();
        awaitWarnings(1, "2147483647");
    }

    /** Each incomplete call could otherwise hold several megabytes. */
    @Test
    void closesConnectionWhenIncompleteCallsExceedLimit() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2TestFrames.preface());
        // A length prefix followed by part of the message.
        byte[] prefix = ByteBuffer.allocate(5_000).putInt(1, 1_000_000).array();
        for (int call = 1; call < 9; call += 2) {
            Http2TestFrames.frame(out, Http2TestFrames.HEADERS, 4, call, Http2TestFrames.headers("a"));
            Http2TestFrames.frame(out, 0, 0, call, prefix);
        }
        try (TestController small = new TestController(vertx, new ControlOptions("127.0.0.1", 0, 2, 5, 300, 30_000))) {
            assertThat(sendUntilClosed(small, out.toByteArray())).hasSizeLessThan(1_000);
        }
        awaitWarnings(1, "in-flight calls");
    }

    @Test
    void ignoresSecondMessageInCall() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2TestFrames.preface());
        Http2TestFrames.frame(out, Http2TestFrames.HEADERS, 4, 1, Http2TestFrames.headers("a", "createScope"));
        ScopeInfo first = ScopeInfo.newBuilder().setScope("first").build();
        ScopeInfo second = ScopeInfo.newBuilder().setScope("second").build();
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        messages.writeBytes(Http2TestFrames.message(first));
        messages.writeBytes(Http2TestFrames.message(second));
        Http2TestFrames.frame(out, 0, 1, 1, messages.toByteArray());
        try (Socket socket = connect()) {
            socket.getOutputStream().write(out.toByteArray());
            assertThat(Http2TestFrames.firstFrameOfStream(socket, 1)).isEqualTo(Http2TestFrames.HEADERS);
        }
        assertThat(createScope(controller, first)).isEqualTo(CreateScopeStatus.Status.SCOPE_EXISTS);
        assertThat(createScope(controller, second)).isEqualTo(CreateScopeStatus.Status.SUCCESS);
    }

    /** Returns a connection preface followed by calls whose responses exceed the initial flow control window. */
    private static byte[] manyCalls(int count) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2TestFrames.preface());
        byte[] message = Http2TestFrames.message(STREAM);
        for (int call = 0; call < count; call++) {
            Http2TestFrames.frame(
                    out, Http2TestFrames.HEADERS, 4, 2 * call + 1, Http2TestFrames.headers("a", "getCurrentSegments"));
            Http2TestFrames.frame(out, 0, 1, 2 * call + 1, message);
        }
        return out.toByteArray();
    }

    @Test
    void deliversAllResponsesToSlowPeer() throws IOException {
        int count = 100;
        try (TestController large = withStream(vertx, 500);
                Socket socket = connect(large)) {
            socket.getOutputStream().write(manyCalls(count));
            Http2TestFrames.Frame frame = Http2TestFrames.nextFrame(socket);
            while (frame.type() != 0) {
                frame = Http2TestFrames.nextFrame(socket);
            }
            ByteArrayOutputStream windows = new ByteArrayOutputStream();
            Http2TestFrames.frame(windows, Http2TestFrames.SETTINGS, 0, 0, new byte[] {0, 4, 0x7f, -1, -1, -1});
            Http2TestFrames.frame(windows, Http2TestFrames.WINDOW_UPDATE, 0, 0, new byte[] {0x7f, 0, 0, 0});
            socket.getOutputStream().write(windows.toByteArray());
            int completed = 0;
            while (completed < count) {
                completed += endStreamCount(Http2TestFrames.nextFrame(socket));
            }
        }
    }

    private static int endStreamCount(Http2TestFrames.Frame frame) {
        return frame.type() == Http2TestFrames.HEADERS && (frame.flags() & 1) == 1 ? 1 : 0;
    }

    @Test
    void evictsStalledPeerUnderMemoryPressure() throws IOException {
        try (TestController small = new TestController(vertx, new ControlOptions("127.0.0.1", 0, 2, 5, 300, 120_000))) {
            createScope(small, SCOPE);
            createStream(small, fixed(STREAM, 500));
            try (Socket socket = connect(small)) {
                socket.getOutputStream().write(manyCalls(10));
                while (lines(Level.WARN).isEmpty()) {
                    small.callOk("getCurrentSegments", STREAM, SegmentRanges.getDefaultInstance());
                }
            }
        }
        awaitWarnings(1, "is not reading");
    }

    @Test
    void rejectsRequestThatIsTooLargeWhenDecoded() {
        ScaleRequest request = ScaleRequest.newBuilder()
                .setStreamInfo(STREAM)
                .addAllNewKeyRanges(Collections.nCopies(300_000, ScaleRequest.KeyRangeEntry.getDefaultInstance()))
                .build();

        TestController.CallResult<ScaleResponse> result =
                controller.call("scale", request, ScaleResponse.getDefaultInstance());

        assertThat(result.status()).isEqualTo(GrpcStatus.RESOURCE_EXHAUSTED);
        assertThat(result.text()).contains("fewer");
    }

    /** An address has room for only one of these requests. */
    @Test
    void releasesCallThatIsCancelledDuringLogin() {
        ScaleRequest request = ScaleRequest.newBuilder()
                .setStreamInfo(STREAM)
                .addAllNewKeyRanges(Collections.nCopies(200_000, ScaleRequest.KeyRangeEntry.getDefaultInstance()))
                .build();
        QueuedLogins logins = new QueuedLogins();
        try (TestController secured = new TestController(vertx, logins)) {
            var unused =
                    catchThrowable(() -> secured.call("scale", request, ScaleResponse.getDefaultInstance(), call -> {
                        Context client = vertx.getOrCreateContext();
                        logins.onQueued = login -> client.runOnContext(v -> call.cancel());
                        return call;
                    }));
            eventually(() -> logins.last.isCancelled());
            logins.onQueued = login -> login.complete(AccessService.UNRESTRICTED);

            TestController.CallResult<ScaleResponse> result =
                    secured.call("scale", request, ScaleResponse.getDefaultInstance());

            assertThat(result.status()).as(result.text()).isNotEqualTo(GrpcStatus.RESOURCE_EXHAUSTED);
        }
    }

    /** Reports each login once the listener has started to wait for it. */
    private static final class QueuedLogins implements AccessService {
        volatile Consumer<CompletableFuture<Principal>> onQueued = login -> {};
        volatile CompletableFuture<Principal> last = new CompletableFuture<>();

        @Override
        public CompletionStage<Principal> authenticate(@Nullable String authorization) {
            CompletableFuture<Principal> login = new CompletableFuture<>();
            last = login;
            Vertx.currentContext().runOnContext(v -> onQueued.accept(login));
            return login;
        }

        @Override
        public String issueStoreToken(Principal principal, Map<Resource, io.headrace.security.Level> levels) {
            return "";
        }

        @Override
        public StoreToken parseStoreToken(String storeToken) {
            return OPEN.parseStoreToken(storeToken);
        }
    }

    /** A compressed message could expand by a factor of 1,000. */
    @Test
    void rejectsCompressedMessage() {
        TestController.CallResult<CreateScopeStatus> result = controller.call(
                "createScope", SCOPE, CreateScopeStatus.getDefaultInstance(), call -> call.encoding("gzip"));
        assertThat(result.status()).isEqualTo(GrpcStatus.UNIMPLEMENTED);
        TestController.assertReadable(result.text());
        awaitWarnings(1, "compressed");
    }

    @Test
    void handlesCompressionFlagWithoutEncoding() throws IOException {
        try (Socket socket = connect()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            out.writeBytes(Http2TestFrames.preface());
            Http2TestFrames.frame(out, Http2TestFrames.HEADERS, 4, 1, Http2TestFrames.headers("a"));
            Http2TestFrames.frame(out, 0, 1, 1, new byte[] {1, 0, 0, 0, 0});
            socket.getOutputStream().write(out.toByteArray());
            assertThat(Http2TestFrames.firstFrameOfStream(socket, 1)).isEqualTo(Http2TestFrames.HEADERS);
        }
    }

    /** Each call is cancelled before its response is sent. */
    @Test
    void handlesCancelledCallsWithoutWarnings() throws IOException {
        try (Socket socket = connect()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            out.writeBytes(Http2TestFrames.preface());
            for (int call = 0; call < 50; call++) {
                int stream = 2 * call + 1;
                Http2TestFrames.frame(out, Http2TestFrames.HEADERS, 4, stream, Http2TestFrames.headers("a"));
                Http2TestFrames.frame(out, 0, 1, stream, new byte[] {0, 0, 0, 0, 3, 10, 1, 's'});
                Http2TestFrames.frame(out, Http2TestFrames.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
            }
            Http2TestFrames.frame(out, Http2TestFrames.HEADERS, 4, 101, Http2TestFrames.headers("a"));
            Http2TestFrames.frame(out, 0, 1, 101, new byte[] {0, 0, 0, 0, 3, 10, 1, 's'});
            socket.getOutputStream().write(out.toByteArray());
            assertThat(Http2TestFrames.firstFrameOfStream(socket, 101)).isEqualTo(Http2TestFrames.HEADERS);
        }
        assertThat(lines(Level.WARN)).isEmpty();
    }

    @Test
    void rejectsConnectionsOverLimit() throws IOException {
        assertStillServes();
        List<Socket> sockets = new ArrayList<>();
        // The test client already uses one connection.
        while (sockets.size() < TestController.CONNECTIONS - 1) {
            Socket socket = connect();
            sockets.add(socket);
            socket.getOutputStream().write(Http2TestFrames.request("a"));
            assertThat(Http2TestFrames.firstFrameOfStream(socket, 1)).isEqualTo(Http2TestFrames.HEADERS);
        }
        sendUntilClosed(Http2TestFrames.request("a"));
        awaitWarnings(1, "Rejected connection");
        assertStillServes();
        sockets.get(0).close();
        awaitConnectionAccepted();
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    void closesIdleConnections() throws IOException {
        try (TestController shortTimeout =
                new TestController(vertx, new ControlOptions("127.0.0.1", 0, 2, 1, 1, 1 << 20))) {
            for (byte[] prefix : List.of(new byte[0], Http2TestFrames.preface(), Http2TestFrames.request("a"))) {
                try (Socket socket = connect(shortTimeout)) {
                    socket.getOutputStream().write(prefix);
                    // Returns once the server closes the connection.
                    assertThat(socket.getInputStream().readAllBytes()).hasSizeLessThan(1_000);
                }
            }
        }
    }

    @Test
    void extendsIdleTimeoutAfterFirstRequest() throws IOException {
        try (TestController shortTimeout =
                        new TestController(vertx, new ControlOptions("127.0.0.1", 0, 2, 5, 300, 1 << 20));
                Socket client = connect(shortTimeout)) {
            client.getOutputStream().write(Http2TestFrames.request("a"));
            assertThat(Http2TestFrames.firstFrameOfStream(client, 1)).isEqualTo(Http2TestFrames.HEADERS);
            try (Socket silent = connect(shortTimeout)) {
                assertThat(silent.getInputStream().read()).as("end of stream").isEqualTo(-1);
            }
            ByteArrayOutputStream call = new ByteArrayOutputStream();
            Http2TestFrames.frame(call, Http2TestFrames.HEADERS, 4, 3, Http2TestFrames.headers("a"));
            Http2TestFrames.frame(call, 0, 1, 3, new byte[5]);
            client.getOutputStream().write(call.toByteArray());
            assertThat(Http2TestFrames.firstFrameOfStream(client, 3)).isEqualTo(Http2TestFrames.HEADERS);
        }
    }

    private void awaitConnectionAccepted() throws IOException {
        long deadline = System.nanoTime() + HANG_NANOS;
        boolean accepted = false;
        while (!accepted) {
            assertThat(System.nanoTime())
                    .as("connection accepted before the deadline")
                    .isLessThan(deadline);
            try (Socket socket = connect()) {
                socket.getOutputStream().write(Http2TestFrames.request("a"));
                // A rejected call has no message.
                accepted = Http2TestFrames.firstFrameOfStream(socket, 1) == Http2TestFrames.HEADERS
                        && Http2TestFrames.firstFrameOfStream(socket, 1) == 0;
            } catch (IOException rejected) {
                LockSupport.parkNanos(1_000_000);
            }
        }
    }
}
