/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.verticles.control.Messages.SCOPE;
import static io.headrace.verticles.control.Messages.STREAM;
import static io.headrace.verticles.control.Messages.createScope;
import static io.headrace.verticles.control.Messages.createStream;
import static io.headrace.verticles.control.Messages.fixed;
import static io.headrace.verticles.control.Messages.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.headrace.codecs.control.CreateScopeStatus;
import io.headrace.codecs.control.ScopeInfo;
import io.headrace.codecs.control.SegmentRanges;
import io.vertx.grpc.common.GrpcStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Verifies that a misbehaving peer is logged and disconnected without affecting other connections. */
@Timeout(120)
final class HostilePeersTest {
    private final TestController controller = withStream(2);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void watchLog() {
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
    private void awaitEnds(int count, String words) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        while (lines(Level.WARN).size() < count) {
            assertThat(System.nanoTime()).as("%s", lines(Level.WARN)).isLessThan(deadline);
            LockSupport.parkNanos(1_000_000);
        }
        assertThat(lines(Level.WARN)).hasSize(count).allMatch(line -> line.contains("127.0.0.1:"));
        assertThat(lines(Level.WARN).get(count - 1)).contains(words);
    }

    private Socket connect() throws IOException {
        return connect(controller);
    }

    private static Socket connect(TestController to) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), to.port);
        socket.setSoTimeout(30_000);
        return socket;
    }

    /** Sends bytes and returns all data received before the server closes the connection. */
    private String sendUntilClosed(byte[] bytes) throws IOException {
        return sendUntilClosed(controller, bytes);
    }

    private static String sendUntilClosed(TestController to, byte[] bytes) throws IOException {
        try (Socket socket = connect(to)) {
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
    void plainHttpIsToldWhereItIs() throws IOException {
        assertThat(sendUntilClosed(ascii("GET / HTTP/1.1\r\nHost: a\r\n\r\n")))
                .startsWith("HTTP/1.1 415 ")
                .contains("gRPC port");
        awaitEnds(1, "gRPC port");
    }

    /** Simulates a browser request in a DNS rebinding attack. */
    @Test
    void aCallOverHttp1() throws IOException {
        String call = "POST /io.pravega.controller.stream.api.grpc.v1.ControllerService/checkScopeExists HTTP/1.1"
                + "\r\nHost: page.example\r\nContent-Type: application/grpc-web+proto\r\nContent-Length: 5\r\n\r\n";
        assertThat(sendUntilClosed(ascii(call + "\0".repeat(5)))).startsWith("HTTP/1.1 415 ");
        awaitEnds(1, "gRPC port");
    }

    @Test
    void garbage() throws IOException {
        ByteArrayOutputStream dataOfNoStream = new ByteArrayOutputStream();
        dataOfNoStream.writeBytes(Http2.beginning());
        Http2.frame(dataOfNoStream, 0, 0, 0, new byte[3]);
        byte[] random = new byte[1_000];
        new Random(7).nextBytes(random);
        List<byte[]> garbage = List.of(
                ascii("GARBAGE\r\n\r\n"),
                ascii("GET /\0\0 HTTP/1.1\r\nno header\r\n\r\n"),
                ascii("GET /" + "x".repeat(100_000) + " HTTP/1.1\r\n\r\n"),
                dataOfNoStream.toByteArray(),
                random);
        int ends = 0;
        for (byte[] bytes : garbage) {
            assertThat(sendUntilClosed(bytes)).hasSizeLessThan(1_000);
            awaitEnds(++ends, "Closed connection");
        }
    }

    @Test
    void aMessageThatIsTooLarge() {
        ScopeInfo large = ScopeInfo.newBuilder().setScope("x".repeat(5 << 20)).build();
        TestController.Answer<CreateScopeStatus> answer =
                controller.call("createScope", large, CreateScopeStatus.getDefaultInstance());
        assertThat(answer.status()).isEqualTo(GrpcStatus.RESOURCE_EXHAUSTED);
        TestController.assertReadable(answer.text());
        awaitEnds(1, "exceeds the limit of 4194304 (procedure createScope)");
    }

    @Test
    void aMessageThatOnlySaysThatItIsLarge() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2.request("a"));
        // A second, incomplete call declares a 2 GB message and sends only its first bytes.
        Http2.frame(out, Http2.HEADERS, 4, 3, Http2.headers("a"));
        Http2.frame(out, 0, 0, 3, new byte[] {0, 0x7f, -1, -1, -1, 1, 2, 3});
        assertThat(sendUntilClosed(out.toByteArray())).isNotEmpty();
        awaitEnds(1, "2147483647");
    }

    /** Each incomplete call could otherwise hold several megabytes. */
    @Test
    void callsThatDoNotEnd() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2.beginning());
        // A length prefix followed by part of the message.
        byte[] beginning = ByteBuffer.allocate(5_000).putInt(1, 1_000_000).array();
        for (int call = 1; call < 9; call += 2) {
            Http2.frame(out, Http2.HEADERS, 4, call, Http2.headers("a"));
            Http2.frame(out, 0, 0, call, beginning);
        }
        try (TestController small = new TestController(new ControlOptions("127.0.0.1", 0, 2, 5, 300, 30_000))) {
            assertThat(sendUntilClosed(small, out.toByteArray())).hasSizeLessThan(1_000);
        }
        awaitEnds(1, "in-flight calls");
    }

    @Test
    void aCallWithASecondMessage() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2.beginning());
        Http2.frame(out, Http2.HEADERS, 4, 1, Http2.headers("a", "createScope"));
        ScopeInfo first = ScopeInfo.newBuilder().setScope("first").build();
        ScopeInfo second = ScopeInfo.newBuilder().setScope("second").build();
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        messages.writeBytes(Http2.message(first));
        messages.writeBytes(Http2.message(second));
        Http2.frame(out, 0, 1, 1, messages.toByteArray());
        try (Socket socket = connect()) {
            socket.getOutputStream().write(out.toByteArray());
            assertThat(Http2.firstFrameOfStream(socket, 1)).isEqualTo(Http2.HEADERS);
        }
        assertThat(createScope(controller, first)).isEqualTo(CreateScopeStatus.Status.SCOPE_EXISTS);
        assertThat(createScope(controller, second)).isEqualTo(CreateScopeStatus.Status.SUCCESS);
    }

    /** Returns a connection preface followed by calls whose responses exceed the initial flow control window. */
    private static byte[] manyCalls(int count) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(Http2.beginning());
        byte[] message = Http2.message(STREAM);
        for (int call = 0; call < count; call++) {
            Http2.frame(out, Http2.HEADERS, 4, 2 * call + 1, Http2.headers("a", "getCurrentSegments"));
            Http2.frame(out, 0, 1, 2 * call + 1, message);
        }
        return out.toByteArray();
    }

    @Test
    void whoTakesItsAnswersLateGetsThemAll() throws IOException {
        int count = 100;
        try (TestController large = withStream(500);
                Socket socket = connect(large)) {
            socket.getOutputStream().write(manyCalls(count));
            Http2.Frame frame = Http2.nextFrame(socket);
            while (frame.type() != 0) {
                frame = Http2.nextFrame(socket);
            }
            ByteArrayOutputStream windows = new ByteArrayOutputStream();
            Http2.frame(windows, Http2.SETTINGS, 0, 0, new byte[] {0, 4, 0x7f, -1, -1, -1});
            Http2.frame(windows, Http2.WINDOW_UPDATE, 0, 0, new byte[] {0x7f, 0, 0, 0});
            socket.getOutputStream().write(windows.toByteArray());
            int over = 0;
            while (over < count) {
                over += isEnd(Http2.nextFrame(socket));
            }
        }
    }

    private static int isEnd(Http2.Frame frame) {
        return frame.type() == Http2.HEADERS && (frame.flags() & 1) == 1 ? 1 : 0;
    }

    @Test
    void whoTakesNothingMakesRoomForOthers() throws IOException {
        try (TestController small = new TestController(new ControlOptions("127.0.0.1", 0, 2, 5, 300, 40_000))) {
            createScope(small, SCOPE);
            createStream(small, fixed(STREAM, 500));
            try (Socket socket = connect(small)) {
                socket.getOutputStream().write(manyCalls(10));
                while (lines(Level.WARN).isEmpty()) {
                    small.ask("getCurrentSegments", STREAM, SegmentRanges.getDefaultInstance());
                }
            }
        }
        awaitEnds(1, "is not reading");
    }

    /** A compressed message could expand by a factor of 1,000. */
    @Test
    void aCompressedMessage() {
        TestController.Answer<CreateScopeStatus> answer = controller.call(
                "createScope", SCOPE, CreateScopeStatus.getDefaultInstance(), call -> call.encoding("gzip"));
        assertThat(answer.status()).isEqualTo(GrpcStatus.UNIMPLEMENTED);
        TestController.assertReadable(answer.text());
        awaitEnds(1, "compressed");
    }

    @Test
    void aMessageThatOnlySaysThatItIsCompressed() throws IOException {
        try (Socket socket = connect()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            out.writeBytes(Http2.beginning());
            Http2.frame(out, Http2.HEADERS, 4, 1, Http2.headers("a"));
            Http2.frame(out, 0, 1, 1, new byte[] {1, 0, 0, 0, 0});
            socket.getOutputStream().write(out.toByteArray());
            assertThat(Http2.firstFrameOfStream(socket, 1)).isEqualTo(Http2.HEADERS);
        }
    }

    /** Each call is cancelled before its response is sent. */
    @Test
    void aCallerThatGivesUp() throws IOException {
        try (Socket socket = connect()) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            out.writeBytes(Http2.beginning());
            for (int call = 0; call < 50; call++) {
                int stream = 2 * call + 1;
                Http2.frame(out, Http2.HEADERS, 4, stream, Http2.headers("a"));
                Http2.frame(out, 0, 1, stream, new byte[] {0, 0, 0, 0, 3, 10, 1, 's'});
                Http2.frame(out, Http2.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
            }
            Http2.frame(out, Http2.HEADERS, 4, 101, Http2.headers("a"));
            Http2.frame(out, 0, 1, 101, new byte[] {0, 0, 0, 0, 3, 10, 1, 's'});
            socket.getOutputStream().write(out.toByteArray());
            assertThat(Http2.firstFrameOfStream(socket, 101)).isEqualTo(Http2.HEADERS);
        }
        assertThat(lines(Level.WARN)).isEmpty();
    }

    @Test
    void tooManyConnections() throws IOException {
        assertStillServes();
        List<Socket> sockets = new ArrayList<>();
        // The test client already uses one connection.
        while (sockets.size() < TestController.CONNECTIONS - 1) {
            Socket socket = connect();
            sockets.add(socket);
            socket.getOutputStream().write(Http2.request("a"));
            assertThat(Http2.firstFrameOfStream(socket, 1)).isEqualTo(Http2.HEADERS);
        }
        sendUntilClosed(Http2.beginning());
        awaitEnds(1, "Rejected connection");
        assertStillServes();
        sockets.get(0).close();
        awaitRoom();
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    @Test
    void silentConnections() throws IOException {
        try (TestController impatient = new TestController(new ControlOptions("127.0.0.1", 0, 2, 1, 1, 1 << 20))) {
            for (byte[] beginning : List.of(new byte[0], Http2.beginning(), Http2.request("a"))) {
                try (Socket socket = connect(impatient)) {
                    socket.getOutputStream().write(beginning);
                    // Returns once the server closes the connection.
                    assertThat(socket.getInputStream().readAllBytes()).hasSizeLessThan(1_000);
                }
            }
        }
    }

    @Test
    void whoHasSaidSomethingMayBeSilentForLonger() throws IOException {
        try (TestController impatient = new TestController(new ControlOptions("127.0.0.1", 0, 2, 5, 300, 1 << 20));
                Socket client = connect(impatient)) {
            client.getOutputStream().write(Http2.request("a"));
            assertThat(Http2.firstFrameOfStream(client, 1)).isEqualTo(Http2.HEADERS);
            try (Socket silent = connect(impatient)) {
                assertThat(silent.getInputStream().read()).as("end of stream").isEqualTo(-1);
            }
            ByteArrayOutputStream call = new ByteArrayOutputStream();
            Http2.frame(call, Http2.HEADERS, 4, 3, Http2.headers("a"));
            Http2.frame(call, 0, 1, 3, new byte[5]);
            client.getOutputStream().write(call.toByteArray());
            assertThat(Http2.firstFrameOfStream(client, 3)).isEqualTo(Http2.HEADERS);
        }
    }

    private void awaitRoom() throws IOException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        boolean accepted = false;
        while (!accepted) {
            assertThat(System.nanoTime())
                    .as("connection accepted before the deadline")
                    .isLessThan(deadline);
            try (Socket socket = connect()) {
                socket.getOutputStream().write(Http2.request("a"));
                accepted = Http2.firstFrameOfStream(socket, 1) == Http2.HEADERS;
            } catch (IOException refused) {
                LockSupport.parkNanos(1_000_000);
            }
        }
    }
}
