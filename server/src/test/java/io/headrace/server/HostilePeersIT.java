/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.codecs.wire.AppendBlockEncoder;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.verticles.net.ConnectionLimiter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that peers that violate the protocol are disconnected with a logged reason, without affecting other clients.
 */
@Tag("long")
final class HostilePeersIT {
    @TempDir
    Path temporary;

    @Test
    void closesOnlyOffendingConnectionOnProtocolError() throws Exception {
        try (ServerProcess server = ServerProcess.standalone(temporary, temporary.resolve("data"))) {
            ReadyLine addresses = server.awaitReady();
            try (ReconnectingWriter bystander = new ReconnectingWriter(addresses::store, 1)) {
                awaitProgress(bystander, server);
                for (Map.Entry<String, byte[]> input : invalidInputs().entrySet()) {
                    assertClosed(addresses.store(), input.getValue());
                    awaitLine(server, input.getKey());
                }
                for (int i = 0; i < 20; i++) {
                    assertClosed(addresses.controller(), garbage(i));
                }
                assertClosed(addresses.controller(), ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nnonsense nonsense"));
                for (HttpClient.Version version : HttpClient.Version.values()) {
                    assertThat(get(version, "http://" + addresses.controller() + "/")
                                    .statusCode())
                            .isEqualTo(415);
                }
                assertThat(get(HttpClient.Version.HTTP_1_1, "http://" + addresses.http() + "/health")
                                .statusCode())
                        .isEqualTo(200);
                awaitProgress(bystander, server);
                assertThat(bystander.connections()).isEqualTo(1);
                bystander.stop();
                try (StoreClient reader = new StoreClient(addresses.store())) {
                    bystander.assertStored(reader);
                }
            }
            assertThat(server.errorLines())
                    .noneMatch(line -> line.contains("ERROR"))
                    .anyMatch(line -> line.contains("ControlConnectionManager: Closed connection from"))
                    .anyMatch(line -> line.contains("broken connection: First received frame"));
        }
    }

    /** Connections that are in use are unaffected. */
    @Test
    void closesSilentConnectionsAboveLimit() throws Exception {
        try (ServerProcess server = ServerProcess.standalone(
                temporary, temporary.resolve("data"), "--connections", "3", "--http-connections", "3")) {
            ReadyLine addresses = server.awaitReady();
            try (ReconnectingWriter bystander = new ReconnectingWriter(addresses::store, 1)) {
                awaitProgress(bystander, server);
                for (String address : List.of(addresses.store(), addresses.http())) {
                    List<Socket> sockets = new ArrayList<>();
                    for (int i = 0; i < 5 + ConnectionLimiter.RESERVE; i++) {
                        sockets.add(connect(address));
                    }
                    String listener = address.equals(addresses.store()) ? "store" : "HTTP";
                    while (server.errorLines().stream()
                            .noneMatch(line -> line.contains("make room for another: the " + listener))) {
                        awaitProgress(bystander, server);
                    }
                    for (Socket socket : sockets) {
                        socket.close();
                    }
                }
                awaitProgress(bystander, server);
                assertThat(bystander.connections()).isEqualTo(1);
            }
            assertThat(server.errorLines())
                    .anyMatch(line -> line.contains("the store listener has reached its limit of 3"))
                    .anyMatch(line -> line.contains("the HTTP listener has reached its limit of 3"));
        }
    }

    private static Socket connect(String address) throws IOException {
        Endpoint port = Endpoint.parse(address);
        return new Socket(port.host(), port.port());
    }

    /** Returns invalid inputs, keyed by the expected log message. */
    private static Map<String, byte[]> invalidInputs() {
        return Map.of(
                "unknown command", garbage(0),
                "input looks like HTTP,", ascii("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"),
                "input looks like HTTP/2; gRPC clients", ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
                "16777216", header(3, 16 << 20),
                "-1", header(3, -1),
                "unsupported protocol versions 98 to 99", bytes(new WireCommand.Hello(99, 98)),
                "was not set up", appendFromUnknownWriter());
    }

    private static byte[] garbage(int seed) {
        byte[] bytes = new byte[1000];
        new Random(seed).nextBytes(bytes);
        bytes[0] = 1;
        return bytes;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] header(int type, int length) {
        return ByteBuffer.allocate(8).putInt(type).putInt(length).array();
    }

    private static byte[] bytes(WireCommand command) {
        return bytes(WireEncoder.encode(command, UnpooledByteBufAllocator.DEFAULT));
    }

    private static byte[] appendFromUnknownWriter() {
        return bytes(AppendBlockEncoder.encode(
                UnpooledByteBufAllocator.DEFAULT, new UUID(8, 8), List.of(Unpooled.wrappedBuffer(new byte[10])), 1, 1));
    }

    private static byte[] bytes(ByteBuf buffer) {
        byte[] bytes = ByteBufUtil.getBytes(buffer);
        buffer.release();
        return bytes;
    }

    /** Sends bytes and asserts that the server closes the connection. Any response is ignored. */
    private static void assertClosed(String address, byte[] bytes) throws IOException {
        Endpoint port = Endpoint.parse(address);
        try (Socket socket = new Socket(port.host(), port.port())) {
            socket.setSoTimeout(HANG_MILLIS);
            socket.getOutputStream().write(bytes);
            socket.getInputStream().readAllBytes();
        } catch (SocketException e) {
            // A reset also counts as closed; it occurs when the server leaves input unread.
            assertThat(e).hasMessageMatching("(?i).*(reset|broken pipe|abort).*");
        }
    }

    private static void awaitProgress(ReconnectingWriter writer, ServerProcess server) throws Exception {
        long before = writer.acknowledged();
        while (writer.acknowledged() < before + 10) {
            assertThat(server.isAlive()).as(server.toString()).isTrue();
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    private static void awaitLine(ServerProcess server, String text) throws Exception {
        while (server.errorLines().stream()
                .noneMatch(line -> line.contains("Closing connection from ") && line.contains(text))) {
            assertThat(server.isAlive()).as(server.toString()).isTrue();
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    private static HttpResponse<String> get(HttpClient.Version version, String uri)
            throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(uri)).version(version).build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    }
}
