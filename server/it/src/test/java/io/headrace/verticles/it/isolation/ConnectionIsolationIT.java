/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it.isolation;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.verticles.it.TestWebSocketPeer;
import io.headrace.verticles.net.ConnectionLimiter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a client can take from others before it logs in, or merely by connecting. */
@Tag("long")
final class ConnectionIsolationIT {
    private static final int LIMIT = 40;
    private static final String EVENTS = IsolationFixture.eventsPath("site") + "?limit=1&keyPrefix=";

    private final List<AutoCloseable> opened = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void closeConnections() throws Exception {
        for (AutoCloseable connection : opened) {
            connection.close();
        }
        opened.clear();
    }

    @Test
    void servesOthersAndProbesAtConnectionLimit() throws Exception {
        try (var fixture = new IsolationFixture(directory, "--connections=" + LIMIT, "--http-connections=" + LIMIT)) {
            ReadyLine addresses = fixture.addresses();
            for (String address : List.of(addresses.http(), addresses.store(), addresses.controller())) {
                for (int i = 0; i < 2 * (LIMIT + ConnectionLimiter.RESERVE); i++) {
                    connect(address);
                }
            }
            assertThat(get(fixture, "/health/live")).startsWith("HTTP/1.1 200");
            fixture.assertOthersProgress();

            eventually(() ->
                    get(fixture, EVENTS + "ann/", bearer(fixture.annTicket())).startsWith("HTTP/1.1 503"));
            fixture.assertOthersProgress();

            List<String> visitors = new ArrayList<>();
            for (int i = 0; i <= LIMIT; i++) {
                visitors.add(fixture.ticket("site", "v" + i));
            }
            List<String> responses = new ArrayList<>();
            for (int i = 0; i <= LIMIT; i++) {
                responses.add(get(fixture, EVENTS + "v" + i + "/", bearer(visitors.get(i))));
            }
            assertThat(responses).anyMatch(head -> head.startsWith("HTTP/1.1 503") && head.contains("retry-after"));
            assertThat(get(fixture, "/health/ready")).startsWith("HTTP/1.1 200");
            assertThat(get(fixture, "/metrics", password("admin"))).startsWith("HTTP/1.1 200");
        }
    }

    @Test
    void countsUnfinishedTlsHandshakes() throws Exception {
        try (ServerProcess server =
                ServerProcess.standalone(directory, directory.resolve("data"), "--security=tls", "--connections=1")) {
            String controller = server.awaitReady().controller().replace("tls://", "");
            Socket discovery = connect(controller);
            discovery.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
            assertThat(discovery.getInputStream().read()).isNotNegative();
            for (int i = 0; i < 2 * ConnectionLimiter.RESERVE; i++) {
                connect(controller);
            }
            eventually(server, () -> server.errorLines().stream().anyMatch(line -> line.contains("to make room")));
            assertThat(server.errorLines()).noneMatch(line -> line.contains("ERROR"));
        }
    }

    @Test
    void distinguishesClientsBehindTrustedProxy() throws Exception {
        Path audit = directory.resolve("audit.log");
        try (var fixture = new IsolationFixture(
                directory, "--http-proxies=127.0.0.0/8", "--http-proxy-passwords=deny", "--audit-log=" + audit)) {
            String ann = bearer(fixture.annTicket());
            assertThat(get(fixture, EVENTS + "ann/", ann, from("192.0.2.99, 192.0.2.1")))
                    .startsWith("HTTP/1.1 200");
            TestWebSocketPeer peer = new TestWebSocketPeer(
                    URI.create("ws://" + fixture.addresses().http() + "/v1/socket"), "192.0.2.2");
            opened.add(peer);
            peer.send(TestWebSocketPeer.message("authenticate", "a").put("token", fixture.annTicket()));
            eventually(() -> Files.exists(audit) && Files.readString(audit).contains("192.0.2.2"));
            assertThat(Files.readString(audit)).contains("192.0.2.1").doesNotContain("192.0.2.99");

            assertThat(get(fixture, EVENTS + "ann/", password("admin"))).startsWith("HTTP/1.1 200");
            assertThat(get(fixture, EVENTS + "ann/", password("admin"), from("192.0.2.1")))
                    .startsWith("HTTP/1.1 403");
            assertThat(request(fixture, "POST /v1/login/", from("192.0.2.1"))).startsWith("HTTP/1.1 403");

            String large = "Padding: " + "x".repeat(60_000);
            eventually(() -> get(fixture, "/v1/login", large, from("192.0.2.1")).startsWith("HTTP/1.1 503"));
            assertThat(get(fixture, "/v1/login", large, from("192.0.2.2"))).startsWith("HTTP/1.1 200");
            fixture.assertOthersProgress();
        }
    }

    private static String from(String addresses) {
        return "X-Forwarded-For: " + addresses;
    }

    private static String bearer(String ticket) {
        return "Authorization: Bearer " + ticket;
    }

    private static String password(String account) {
        return "Authorization: " + IsolationFixture.authorization(account);
    }

    private Socket connect(String address) throws IOException {
        URI uri = URI.create("tcp://" + address);
        Socket socket = new Socket(uri.getHost(), uri.getPort());
        opened.add(socket);
        socket.setSoTimeout(HANG_MILLIS);
        return socket;
    }

    private String get(IsolationFixture fixture, String target, String... headers) throws IOException {
        return request(fixture, "GET " + target, headers);
    }

    /** Sends a request on a new connection, which stays open, and returns the status line and the headers. */
    private String request(IsolationFixture fixture, String methodAndTarget, String... headers) throws IOException {
        Socket socket = connect(fixture.addresses().http());
        List<String> lines = new ArrayList<>(List.of(methodAndTarget + " HTTP/1.1", "Host: localhost"));
        lines.addAll(List.of(headers));
        socket.getOutputStream().write((String.join("\r\n", lines) + "\r\n\r\n").getBytes(US_ASCII));
        BufferedReader response = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
        return String.join(
                "\n", response.lines().takeWhile(line -> !line.isEmpty()).toList());
    }
}
