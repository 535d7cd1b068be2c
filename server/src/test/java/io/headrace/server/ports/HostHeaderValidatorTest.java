/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the protection against DNS rebinding, which makes a browser treat the server as same-origin with a malicious
 * page.
 */
final class HostHeaderValidatorTest {
    private static final List<String> PATHS = List.of("/health", "/v1/scopes", "/v1/socket", "/debug/process");

    @TempDir
    Path data;

    private static String get(TestServer server, String path, String host) throws IOException {
        URI http = server.http();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), http.getPort())) {
            socket.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void acceptsOnlyKnownHostsOnLoopbackServer() throws Exception {
        Map<String, String> settings = Map.of(
                "advertised-host", "Proxy.example", "http-origins", "https://shop.example,http://dev.example:8080");
        try (TestServer server = TestServer.with(data, settings)) {
            int port = server.http().getPort();
            for (String path : PATHS) {
                for (String unknownHost :
                        List.of("evil.example:" + port, "evil.example", "127.0.0.1.evil.example", "")) {
                    assertThat(get(server, path, unknownHost))
                            .as(path + " with host " + unknownHost)
                            .startsWith("HTTP/1.1 421 ")
                            .contains("advertised-http");
                }
            }
            for (String known : List.of(
                    "127.0.0.1:" + port,
                    "[::1]:" + port,
                    "LocalHost:" + port,
                    "proxy.example",
                    "shop.example",
                    "dev.example:" + port)) {
                assertThat(get(server, "/health/live", known)).as(known).startsWith("HTTP/1.1 200 ");
            }
        }
    }

    @Test
    void validatesHostOnlyForDebugRoutesOnExposedServer() throws Exception {
        Map<String, String> settings = Map.of("host", "0.0.0.0", "security", "open", "advertised-host", "127.0.0.1");
        try (TestServer server = TestServer.with(data, settings)) {
            assertThat(get(server, "/v1/scopes", "any.example")).startsWith("HTTP/1.1 200 ");
            assertThat(get(server, "/debug/process", "any.example")).startsWith("HTTP/1.1 421 ");
            assertThat(get(server, "/debug/process", "127.0.0.1")).startsWith("HTTP/1.1 200 ");
        }
    }
}
