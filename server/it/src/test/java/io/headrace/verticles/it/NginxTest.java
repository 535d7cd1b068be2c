/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.runner.Prerequisites.requireProgram;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.net.TestPorts;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the gateway behind an nginx reverse proxy. Skipped if nginx is not installed. */
@Tag("long")
final class NginxTest extends GatewayTest {
    private static final Pattern DOCUMENTED_CONFIG = Pattern.compile("```nginx\n(.*?)```", Pattern.DOTALL);
    private static final String LISTEN = "listen 80;";

    @TempDir
    Path directory;

    /** A running nginx process and its address. */
    private record Nginx(ExternalProgram program, URI address) implements AutoCloseable {

        HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
            return HTTP.send(request.build(), BodyHandlers.ofString());
        }

        HttpRequest.Builder request(String path) {
            return HttpRequest.newBuilder(address.resolve(path)).timeout(HANG_LIMIT);
        }

        boolean isLive() {
            try {
                return send(request("/health/live")).statusCode() == 200;
            } catch (IOException e) {
                return false;
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public void close() {
            program.close();
        }
    }

    /** @param site an nginx server block that listens on port 80, which is replaced with a free port */
    private Nginx start(String site) throws Exception {
        Optional<Path> program = Stream.of(ExternalProgram.find("nginx"), Optional.of(Path.of("/usr/sbin/nginx")))
                .flatMap(Optional::stream)
                .filter(Files::isExecutable)
                .findFirst();
        requireProgram(program.isPresent(), "nginx is not installed: apt-get install nginx-light");
        while (true) {
            String address = "127.0.0.1:" + TestPorts.next();
            Path settings = Files.writeString(
                    directory.resolve("nginx.conf"), """
                    daemon off;
                    user root;
                    pid nginx.pid;
                    error_log stderr;
                    events {}
                    http {
                        access_log off;
                        client_body_temp_path bodies;
                        proxy_temp_path answers;
                        fastcgi_temp_path unused1;
                        uwsgi_temp_path unused2;
                        scgi_temp_path unused3;
                    """ + site.replace(LISTEN, "listen " + address + ";") + "}\n");
            List<String> command = List.of(
                    program.get().toString(), "-p", directory.toString(), "-e", "stderr", "-c", settings.toString());
            Nginx nginx = new Nginx(ExternalProgram.start(directory, command), URI.create("http://" + address));
            eventually(() -> nginx.program.onExit().isDone() || nginx.isLive());
            if (!nginx.program.onExit().isDone()) {
                return nginx;
            }
            // Retry only if another process took the port first.
            assertThat(nginx.program.toString()).contains("Address already in use");
        }
    }

    /** Publishes events one at a time and verifies that each arrives before the next is sent. */
    private void assertEventsDelivered(Nginx nginx) throws Exception {
        HttpRequest request = nginx.request(events("a") + "?from=earliest")
                .header("Accept", "text/event-stream")
                .build();
        HttpResponse<InputStream> events = HTTP.send(request, BodyHandlers.ofInputStream());
        assertThat(events.statusCode()).isEqualTo(200);
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(events.body(), StandardCharsets.UTF_8))) {
            for (String event : List.of("one", "two", "three")) {
                assertStatus(201, nginx.send(nginx.request(events("a")).POST(BodyPublishers.ofString(event))));
                String line = lines.readLine();
                while (!line.startsWith("data:")) {
                    line = lines.readLine();
                }
                assertThat(line).isEqualTo("data: " + event);
            }
        }
    }

    @Test
    void streamsEventsUnbufferedWithDefaultConfig() throws Exception {
        createStream("a", 1);
        String site = "server { " + LISTEN + " location / { proxy_pass " + server.http() + "; } }";
        try (Nginx nginx = start(site)) {
            assertEventsDelivered(nginx);
        }
    }

    @Test
    void worksWithDocumentedConfig() throws Exception {
        createStream("a", 1);
        Matcher documented = DOCUMENTED_CONFIG.matcher(Files.readString(Path.of("../../docs/operations/proxies.md")));
        assertThat(documented.find()).isTrue();
        assertThat(documented.group(1)).contains(LISTEN, "http://127.0.0.1:10081;");
        try (Nginx nginx = start(documented.group(1).replace("http://127.0.0.1:10081;", server.http() + ";"))) {
            assertEventsDelivered(nginx);
            assertBrowserCanPublish(nginx);
            assertPathsAndHeadersForwarded(nginx);
        }
    }

    private void assertBrowserCanPublish(Nginx nginx) throws Exception {
        URI socket = URI.create("ws://" + nginx.address.getAuthority() + "/v1/socket");
        try (TestWebSocketPeer page = new TestWebSocketPeer(true, TestWebSocketPeer.JSON, socket)) {
            page.send(TestWebSocketPeer.message("publish", "p")
                    .put("stream", scope + "/a")
                    .put("text", "four"));
            assertThat(page.nextJson().getString("op")).isEqualTo("published");
        }
        HttpRequest.Builder page = nginx.request(events("a")).header("Origin", nginx.address.toString());
        assertStatus(201, nginx.send(page.POST(BodyPublishers.ofByteArray(new byte[1 << 20]))));
        assertStatus(413, nginx.send(page.POST(BodyPublishers.ofByteArray(new byte[(1 << 20) + 1]))));
    }

    private void assertPathsAndHeadersForwarded(Nginx nginx) throws Exception {
        HttpResponse<String> response = nginx.send(nginx.request(events("a"))
                .header("Accept", "text/event-stream")
                .header("Last-Event-ID", "x".repeat(50_000)));
        assertStatus(400, response);
        assertThat(new JsonObject(response.body()).getString("detail")).contains("invalid position");
        assertStatus(403, nginx.send(nginx.request("/debug/threads")));
        String tables = "/v1/scopes/" + scope + "/kvtables";
        String table = "{\"keyValueTableName\": \"t\", \"partitions\": 1, \"primaryKeyBytes\": 6}";
        assertStatus(201, nginx.send(nginx.request(tables).POST(BodyPublishers.ofString(table))));
        String entry = tables + "/t/entries/%2F..%2F..";
        assertStatus(204, nginx.send(nginx.request(entry).PUT(BodyPublishers.ofString("v"))));
        assertThat(nginx.send(nginx.request(tables + "/t/entry?key=/../..")).body())
                .isEqualTo("v");
    }
}
