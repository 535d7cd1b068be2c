/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.node.Endpoint;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.disposables.Disposable;
import io.vertx.core.json.JsonObject;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests thousands of idle WebSockets and some stalled subscribers with high demand, alongside a writer at full speed.
 * Writes the memory usage to {@code target/sockets.txt}.
 */
@Tag("soak")
final class ManySocketsIT {
    private static final int IDLE = Integer.getInteger("headrace.sockets.idle", 5_000);
    private static final int SLOW = Integer.getInteger("headrace.sockets.slow", 200);
    private static final int PONG_INTERVAL_SECONDS = 20;
    private static final int EVENT_BYTES = 10_000;
    private static final long MIB = 1 << 20;

    /** Bytes written between memory measurements. */
    private static final long STEP_BYTES = 32 * MIB;

    // Heap allowance per idle socket and per fully backlogged socket.
    private static final long IDLE_BYTES = 24 << 10;
    private static final long SLOW_BYTES = MIB;

    // Pre-touch the heap, so that any growth in resident memory is off-heap memory held by connections.
    private static final String JAVA_OPTIONS = "-Xms512m -Xmx512m -XX:+AlwaysPreTouch -XX:MaxDirectMemorySize=512m";

    private static final Pattern TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");
    private static final Pattern RESIDENT = Pattern.compile("(?m)^VmRSS:\\s+(\\d+) kB");

    private static final StreamName IDLE_STREAM = StreamName.of("sockets/idle");
    private static final StreamName BUSY_STREAM = StreamName.of("sockets/busy");

    @TempDir
    Path temporary;

    private final List<Subscriber> subscribers = new CopyOnWriteArrayList<>();

    /** The server's live heap after garbage collection and its resident set size, in bytes. */
    private record Memory(long live, long resident) {
        @Override
        public String toString() {
            return live / MIB + " MiB live, " + resident / MIB + " MiB resident";
        }
    }

    @Test
    void boundsMemoryOfIdleAndSlowSubscribers() throws Exception {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        assumeTrue(Files.isExecutable(jcmd) && Files.exists(Path.of("/proc/self/status")), "requires jcmd and Linux");
        try (ServerProcess server =
                ServerProcess.standalone(JAVA_OPTIONS, temporary, temporary.resolve("data"), "--cache-mib", "64")) {
            ReadyLine addresses = server.awaitReady();
            ScheduledExecutorService heartbeats = Executors.newSingleThreadScheduledExecutor();
            var unused = heartbeats.scheduleWithFixedDelay(
                    () -> subscribers.forEach(Subscriber::sendPong), 0, PONG_INTERVAL_SECONDS, TimeUnit.SECONDS);
            try (HeadraceClient client = HeadraceClient.connect(URI.create("tcp://" + addresses.controller()));
                    Writer writer = new Writer(client)) {
                writer.await(STEP_BYTES);
                Memory before = memory(jcmd, server);
                for (int i = 0; i < IDLE + SLOW; i++) {
                    subscribers.add(
                            i < IDLE
                                    ? new Subscriber(addresses.http(), IDLE_STREAM, 1 << 16)
                                    : new Subscriber(addresses.http(), BUSY_STREAM, 1 << 12));
                }
                for (Subscriber subscriber : subscribers.subList(IDLE, IDLE + SLOW)) {
                    subscriber.awaitAny();
                }
                writer.await(2 * STEP_BYTES);
                Memory connected = memory(jcmd, server);
                writer.await(STEP_BYTES);
                Memory after = memory(jcmd, server);
                String summary = "%s; with %d idle and %d slow sockets: %s; later: %s"
                        .formatted(before, IDLE, SLOW, connected, after);
                Files.writeString(Path.of("target", "sockets.txt"), summary + "\n");
                assertThat(connected.live - before.live)
                        .as(summary)
                        .isLessThan(IDLE * IDLE_BYTES + SLOW * SLOW_BYTES + 8 * MIB);
                assertThat(after.live - connected.live).as(summary).isLessThan(24 * MIB);
                assertThat(after.resident - connected.resident).as(summary).isLessThan(64 * MIB);
                // Verify that the idle subscribers are still connected.
                client.writer(IDLE_STREAM, Serializers.utf8())
                        .write("k", "at last")
                        .ignoreElement()
                        .blockingAwait();
                for (Subscriber subscriber : subscribers.subList(0, IDLE)) {
                    subscriber.await("at last");
                }
            } finally {
                heartbeats.shutdownNow();
                for (Subscriber subscriber : subscribers) {
                    subscriber.socket.close();
                }
            }
            assertThat(server.errorLines()).noneMatch(line -> line.contains("ERROR") || line.contains("OutOfMemory"));
        }
    }

    private static Memory memory(Path jcmd, ServerProcess server) throws IOException, InterruptedException {
        String pid = Long.toString(server.pid());
        Process process = new ProcessBuilder(jcmd.toString(), pid, "GC.class_histogram")
                .redirectErrorStream(true)
                .start();
        String histogram = new String(process.getInputStream().readAllBytes(), US_ASCII);
        assertThat(process.waitFor()).as(histogram).isZero();
        return new Memory(
                find(TOTAL, histogram), find(RESIDENT, Files.readString(Path.of("/proc", pid, "status"))) << 10);
    }

    private static long find(Pattern number, String text) {
        Matcher matcher = number.matcher(text);
        assertThat(matcher.find()).as(text).isTrue();
        return Long.parseLong(matcher.group(1));
    }

    /** Writes as fast as the server acknowledges. */
    private static final class Writer implements AutoCloseable {
        private final AtomicLong written = new AtomicLong();
        private final AtomicReference<Throwable> failure = new AtomicReference<>();
        private final Disposable writing;

        Writer(HeadraceClient client) {
            client.administration()
                    .createScope(BUSY_STREAM.scope())
                    .ignoreElement()
                    .blockingAwait();
            for (StreamName stream : List.of(IDLE_STREAM, BUSY_STREAM)) {
                client.administration()
                        .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                        .ignoreElement()
                        .blockingAwait();
            }
            byte[] event = "x".repeat(EVENT_BYTES).getBytes(US_ASCII);
            writing = client.writer(BUSY_STREAM, Serializers.bytes())
                    .writeAll(Flowable.fromSupplier(() -> event)
                            .repeat()
                            .doOnNext(one -> written.addAndGet(one.length))
                            .map(StreamRecord::of))
                    .subscribe(() -> {}, failure::set);
        }

        /** Blocks until the writer has accepted another {@code bytes} bytes. */
        void await(long bytes) throws InterruptedException {
            long end = written.get() + bytes;
            while (written.get() < end) {
                assertThat(failure.get()).isNull();
                TimeUnit.MILLISECONDS.sleep(10);
            }
        }

        @Override
        public void close() {
            writing.dispose();
        }
    }

    /** A raw WebSocket client that reads only on demand. */
    private static final class Subscriber {
        private static final int TEXT = 0x81;
        private static final int PONG = 0x8a;
        private static final int MASKED = 0x80;
        private static final int MAX_LENGTH_IN_A_BYTE = 126;

        private final Socket socket = new Socket();
        private final InputStream in;

        Subscriber(String address, StreamName stream, int receiveBytes) throws IOException {
            Endpoint port = Endpoint.parse(address);
            socket.setReceiveBufferSize(receiveBytes);
            socket.setSoTimeout(HANG_MILLIS);
            socket.connect(new InetSocketAddress(port.host(), port.port()), HANG_MILLIS);
            in = new BufferedInputStream(socket.getInputStream(), 256);
            socket.getOutputStream()
                    .write(("GET /v1/socket HTTP/1.1\r\nHost: " + address
                                    + "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                                    + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
                            .getBytes(US_ASCII));
            await("\r\n\r\n");
            send(new JsonObject()
                    .put("op", "subscribe")
                    .put("id", "s")
                    .put("stream", stream.toString())
                    .put("from", "earliest")
                    .put("permits", 1_000_000));
            await("subscribed");
        }

        /** Sends a text frame with an all-zero mask, which leaves the payload unchanged. */
        private void send(JsonObject message) throws IOException {
            byte[] text = message.encode().getBytes(US_ASCII);
            assertThat(text).hasSizeLessThan(MAX_LENGTH_IN_A_BYTE);
            ByteBuffer frame = ByteBuffer.allocate(6 + text.length)
                    .put((byte) TEXT)
                    .put((byte) (MASKED | text.length))
                    .putInt(0)
                    .put(text);
            socket.getOutputStream().write(frame.array());
        }

        /** Sends an unsolicited pong (RFC 6455, section 5.5.3), because this client does not read the pings. */
        void sendPong() {
            try {
                socket.getOutputStream().write(new byte[] {(byte) PONG, (byte) MASKED, 0, 0, 0, 0});
            } catch (IOException e) {
                // The server may drop a stalled subscriber. A dropped idle subscriber fails its next read.
            }
        }

        /** Blocks until unread data is available. */
        void awaitAny() throws Exception {
            while (in.available() == 0) {
                TimeUnit.MILLISECONDS.sleep(10);
            }
        }

        /** Reads until {@code text} has been received. */
        void await(String text) throws IOException {
            int matched = 0;
            while (matched < text.length()) {
                int next = in.read();
                assertThat(next).as("connection closed before \"" + text + "\"").isNotNegative();
                matched = next == text.charAt(matched) ? matched + 1 : next == text.charAt(0) ? 1 : 0;
            }
        }
    }
}
