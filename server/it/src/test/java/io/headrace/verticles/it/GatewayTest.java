/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.TestServer;
import io.headrace.server.settings.ServerTiming;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Base class that provides one server per test class, one scope per test, and a plain HTTP client. */
abstract class GatewayTest {
    static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir
    static Path data;

    static TestServer server;

    final String scope = "scope-" + UUID.randomUUID();

    @BeforeAll
    static void startServer() {
        server = TestServer.with(data, Map.of(), ServerTiming.DEFAULT.withGroupCheckInterval(Duration.ofSeconds(2)));
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @BeforeEach
    void createScope() throws Exception {
        assertStatus(201, post("/v1/scopes", "{\"scopeName\": \"" + scope + "\"}"));
    }

    void createStream(String name, int segments) throws Exception {
        String body = new JsonObject()
                .put("streamName", name)
                .put(
                        "scalingPolicy",
                        new JsonObject().put("type", "FIXED_NUM_SEGMENTS").put("minSegments", segments))
                .encode();
        assertStatus(201, post("/v1/scopes/" + scope + "/streams", body));
    }

    void seal(String name) throws Exception {
        HttpRequest request = request("/v1/scopes/" + scope + "/streams/" + name + "/state")
                .PUT(BodyPublishers.ofString("{\"streamState\": \"SEALED\"}"))
                .build();
        assertStatus(200, HTTP.send(request, BodyHandlers.ofString()));
    }

    String events(String stream) {
        return "/v1/scopes/" + scope + "/streams/" + stream + "/events";
    }

    static HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(server.http() + path)).timeout(HANG_LIMIT);
    }

    static HttpResponse<String> post(String path, String body) throws Exception {
        return post(path, BodyPublishers.ofString(body));
    }

    static HttpResponse<String> post(String path, BodyPublisher body, String... headers) throws Exception {
        HttpRequest.Builder request = request(path).POST(body);
        if (headers.length > 0) {
            request.headers(headers);
        }
        return HTTP.send(request.build(), BodyHandlers.ofString());
    }

    static JsonObject get(String path) throws Exception {
        HttpResponse<String> response = HTTP.send(request(path).build(), BodyHandlers.ofString());
        assertStatus(200, response);
        return new JsonObject(response.body());
    }

    static void assertStatus(int status, HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    }

    /** Returns the bytes that the segment store has sent to its clients, including the gateway. */
    static long bytesRead() throws Exception {
        return get("/health").getJsonObject("store").getLong("bytesSent");
    }
}
