/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Delivery;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroups;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.reactivex.rxjava3.disposables.Disposable;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP admin API of the packaged server. Each test uses a separate scope. */
@Tag("long")
final class AdminApiIT {
    private static final String FIXED = """
            {"streamName": "a", "scalingPolicy": {"type": "FIXED_NUM_SEGMENTS", "minSegments": 2}}""";
    private static final HttpClient CLIENT = HttpClient.newHttpClient();

    @TempDir
    static Path temporary;

    private static ServerProcess server;
    private static String address;
    private static String controller;

    @BeforeAll
    static void start() throws Exception {
        server = ServerProcess.standalone(temporary, temporary.resolve("data"));
        ReadyLine addresses = server.awaitReady();
        address = addresses.http();
        controller = addresses.controller();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static HttpResponse<String> send(String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + path))
                .timeout(HANG_LIMIT)
                .header("Content-Type", "application/json")
                .method(method, BodyPublishers.ofString(body))
                .build();
        return CLIENT.send(request, BodyHandlers.ofString());
    }

    private static JsonObject expectJson(int status, String method, String path, String body) throws Exception {
        HttpResponse<String> response = send(method, path, body);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        return new JsonObject(response.body());
    }

    private static JsonObject get(String path) throws Exception {
        return expectJson(200, "GET", path, "");
    }

    private static void expectNoContent(String method, String path) throws Exception {
        HttpResponse<String> response = send(method, path, "");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(204);
        assertThat(response.body()).isEmpty();
    }

    private static void expectProblem(int status, String detail, String method, String path, String body)
            throws Exception {
        HttpResponse<String> response = send(method, path, body);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        assertThat(response.headers().firstValue("Content-Type")).contains("application/problem+json");
        assertThat(new JsonObject(response.body()).getString("detail")).contains(detail);
    }

    private static void createScope(String name) throws Exception {
        expectJson(201, "POST", "/v1/scopes", "{\"scopeName\": \"" + name + "\"}");
    }

    private static List<String> names(JsonArray array, String field) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < array.size(); i++) {
            names.add(array.getJsonObject(i).getString(field));
        }
        return names;
    }

    @Test
    void respondsWithCompactJsonOnPravegaPaths() throws Exception {
        String scope = "/v1/scopes/compact";
        assertThat(send("POST", "/v1/scopes", "{\"scopeName\": \"compact\"}").body())
                .isEqualTo("{\"scopeName\":\"compact\"}\n");
        send("POST", scope + "/streams", FIXED);
        send("POST", scope + "/readergroups", "{\"readerGroupName\": \"g\", \"streamList\": [\"compact/a\"]}");
        for (String path : List.of("", "/streams", "/streams/a", "/readergroups", "/readergroups/g")) {
            assertThat(send("GET", scope + path, "").body().strip())
                    .as(path)
                    .startsWith("{\"")
                    .doesNotContainAnyWhitespaces();
        }
        assertThat(send("GET", "/v1/scopes", "").body()).contains("\"scopeName\":\"compact\"");
    }

    @Test
    void createsListsAndDeletesScopes() throws Exception {
        createScope("one");
        createScope("another");
        assertThat(get("/v1/scopes/one").getString("scopeName")).isEqualTo("one");
        assertThat(names(get("/v1/scopes").getJsonArray("scopes"), "scopeName")).contains("one", "another");
        expectProblem(409, "already", "POST", "/v1/scopes", "{\"scopeName\": \"one\"}");
        expectProblem(400, "letters, digits", "POST", "/v1/scopes", "{\"scopeName\": \"a b\"}");
        expectJson(201, "POST", "/v1/scopes/one/streams", FIXED);
        expectProblem(412, "not empty", "DELETE", "/v1/scopes/one", "");
        expectNoContent("DELETE", "/v1/scopes/another");
        expectProblem(404, "scope another does not exist", "GET", "/v1/scopes/another", "");
        expectProblem(404, "scope another does not exist", "DELETE", "/v1/scopes/another", "");
    }

    @Test
    void omitsContinuationTokenOnLastPage() throws Exception {
        createScope("paged");
        JsonObject page = get("/v1/scopes");
        assertThat(names(page.getJsonArray("scopes"), "scopeName")).contains("paged");
        assertThat(page.containsKey("continuationToken")).isFalse();
        JsonObject after = get("/v1/scopes?continuationToken=0/paged");
        assertThat(names(after.getJsonArray("scopes"), "scopeName")).doesNotContain("_system", "paged");
        assertThat(get("/v1/scopes/paged/streams").containsKey("continuationToken"))
                .isFalse();
        expectProblem(400, "not a valid continuationToken", "GET", "/v1/scopes?continuationToken=x", "");
    }

    @Test
    void createsUpdatesSealsAndDeletesStream() throws Exception {
        createScope("life");
        JsonObject created = expectJson(201, "POST", "/v1/scopes/life/streams", FIXED);
        assertThat(created.getString("scopeName")).isEqualTo("life");
        assertThat(created.getString("streamName")).isEqualTo("a");
        assertThat(get("/v1/scopes/life/streams/a")).isEqualTo(created);
        expectProblem(409, "already", "POST", "/v1/scopes/life/streams", FIXED);
        assertThat(get("/v1/scopes/life/streams/a/scaling").getJsonArray("segments"))
                .hasSize(2);

        String changed = """
                {"scalingPolicy": {"type": "BY_RATE_IN_EVENTS_PER_SEC", "targetRate": 100, "scaleFactor": 2, "minSegments": 2},
                 "retentionPolicy": {"type": "LIMITED_DAYS", "timeBasedRetention": {"days": 1, "hours": 2, "minutes": 3}},
                 "streamTags": ["red", "blue"]}""";
        JsonObject updated = expectJson(200, "PUT", "/v1/scopes/life/streams/a", changed);
        assertThat(get("/v1/scopes/life/streams/a")).isEqualTo(updated);
        assertThat(updated.getJsonObject("scalingPolicy").getInteger("targetRate"))
                .isEqualTo(100);
        assertThat(updated.getJsonArray("tags")).containsExactly("blue", "red");
        assertThat(updated.getJsonObject("retentionPolicy")).isEqualTo(new JsonObject("""
                        {"type": "LIMITED_DAYS", "value": 1, "timeBasedRetention": {"days": 1, "hours": 2, "minutes": 3}}"""));

        expectProblem(412, "not sealed", "DELETE", "/v1/scopes/life/streams/a", "");
        expectProblem(400, "must be SEALED", "PUT", "/v1/scopes/life/streams/a/state", "{\"streamState\": \"OPEN\"}");
        expectJson(200, "PUT", "/v1/scopes/life/streams/a/state", "{\"streamState\": \"SEALED\"}");
        expectNoContent("DELETE", "/v1/scopes/life/streams/a");
        expectProblem(404, "stream life/a does not exist", "GET", "/v1/scopes/life/streams/a", "");
        expectProblem(404, "stream life/a does not exist", "DELETE", "/v1/scopes/life/streams/a", "");
        expectProblem(404, "stream life/a does not exist", "GET", "/v1/scopes/life/streams/a/scaling", "");
    }

    /** Pravega's model classes reject unknown fields. */
    @Test
    void returnsReaderGroupInPravegaFormat() throws Exception {
        createScope("groups");
        expectJson(201, "POST", "/v1/scopes/groups/streams", FIXED);
        String path = "/v1/scopes/groups/readergroups";
        try (HeadraceClient client = HeadraceClient.connect(URI.create("tcp://" + controller))) {
            ReaderGroups groups = client.readerGroups("groups");
            groups.create("g", ReaderGroupConfiguration.of(StreamName.of("groups/a")))
                    .ignoreElement()
                    .blockingAwait();
            JsonObject group = new JsonObject("""
                    {"scopeName": "groups", "readerGroupName": "g", "streamList": ["groups/a"], "onlineReaderIds": []}""");
            assertThat(get(path + "/g")).isEqualTo(group);
            Disposable reading = groups.group("g")
                    .reader("r", Serializers.bytes())
                    .deliveries()
                    .doOnNext(Delivery::ack)
                    .map(Delivery::event)
                    .subscribe();
            while (groups.group("g").readers().blockingGet().isEmpty()) {
                TimeUnit.MILLISECONDS.sleep(20);
            }
            assertThat(get(path + "/g")).isEqualTo(group.put("onlineReaderIds", new JsonArray().add("r")));
            reading.dispose();
        }
        assertThat(names(get(path).getJsonArray("readerGroups"), "readerGroupName"))
                .containsExactly("g");
        expectNoContent("DELETE", path + "/g");
        expectProblem(404, "reader group groups/g does not exist", "DELETE", path + "/g", "");
        assertThat(get(path).getJsonArray("readerGroups")).isEmpty();
    }

    @Test
    void servesPravegaHealthEndpoints() throws Exception {
        assertThat(send("GET", "/ping", "").statusCode()).isEqualTo(200);
        assertThat(send("GET", "/v1/health/liveness", "").body()).isEqualTo("true");
        assertThat(send("GET", "/v1/health/readiness", "").body()).isEqualTo("true");
        assertThat(send("GET", "/v1/health/status", "").body()).isEqualTo("\"UP\"");
        assertThat(get("/v1/health").getString("status")).isEqualTo("UP");
    }

    @Test
    void returnsScalingEventsInPravegaFormat() throws Exception {
        createScope("scaled");
        expectJson(201, "POST", "/v1/scopes/scaled/streams", FIXED);
        String path = "/v1/scopes/scaled/streams/a/scaling-events";
        JsonArray events = new JsonArray(
                send("GET", path + "?from=0&to=" + Long.MAX_VALUE, "").body());
        assertThat(events).hasSize(1);
        assertThat(events.getJsonObject(0).getJsonArray("segments")).hasSize(2);
        assertThat(send("GET", path + "?from=0&to=1", "").body()).startsWith("[]");
        expectProblem(400, "from must be a timestamp", "GET", path + "?to=1", "");
        expectProblem(400, "from (2) must not be later than to (1)", "GET", path + "?from=2&to=1", "");
        expectProblem(
                404,
                "stream scaled/b does not exist",
                "GET",
                "/v1/scopes/scaled/streams/b/scaling-events?from=0&to=1",
                "");
    }

    @Test
    void listsAndFiltersStreams() throws Exception {
        createScope("lists");
        for (String name : List.of("a", "b", "c")) {
            expectJson(
                    201,
                    "POST",
                    "/v1/scopes/lists/streams",
                    new JsonObject(FIXED)
                            .put("streamName", name)
                            .put("streamTags", name.equals("b") ? List.of("tagged") : List.of())
                            .encode());
        }
        String path = "/v1/scopes/lists/streams";
        assertThat(names(get(path).getJsonArray("streams"), "streamName")).containsExactly("a", "b", "c");
        assertThat(names(get(path + "?showInternalStreams=true").getJsonArray("streams"), "streamName"))
                .contains("a", "_MARKa");
        assertThat(names(get(path + "?filter_type=showInternalStreams").getJsonArray("streams"), "streamName"))
                .containsExactly("_MARKa", "_MARKb", "_MARKc");
        JsonArray tagged = get(path + "?filter_type=tag&filter_value=tagged").getJsonArray("streams");
        assertThat(names(tagged, "streamName")).containsExactly("b");
        assertThat(get("/v1/scopes/lists/readergroups").getJsonArray("readerGroups"))
                .isEmpty();
        expectProblem(404, "reader group lists/g does not exist", "GET", "/v1/scopes/lists/readergroups/g", "");
        expectProblem(400, "filter_type", "GET", path + "?filter_type=colour", "");
        expectProblem(404, "scope none does not exist", "GET", "/v1/scopes/none/streams", "");
        expectProblem(404, "scope none does not exist", "GET", "/v1/scopes/none/readergroups", "");
    }

    @Test
    void rejectsInvalidRequestsWithDetails() throws Exception {
        createScope("mistakes");
        String path = "/v1/scopes/mistakes/streams";
        expectProblem(400, "not a JSON object", "POST", path, "{");
        expectProblem(400, "not a JSON object", "POST", path, "[]");
        expectProblem(400, "streamName must be a string", "POST", path, "{}");
        expectProblem(400, "scalingPolicy is required", "POST", path, "{\"streamName\": \"a\"}");
        expectProblem(400, "expected one of", "POST", path, "{\"streamNmae\": \"a\"}");
        String policy = "{\"streamName\": \"a\", \"scalingPolicy\": {\"type\": ";
        expectProblem(
                400,
                "scalingPolicy.type must be one of [FIXED_NUM_SEGMENTS, BY_RATE_IN_KBYTES_PER_SEC,"
                        + " BY_RATE_IN_EVENTS_PER_SEC], got \"X\"",
                "POST",
                path,
                policy + "\"X\"}}");
        expectProblem(
                400,
                "scalingPolicy.minSegments",
                "POST",
                path,
                policy + "\"FIXED_NUM_SEGMENTS\", \"minSegments\": -1}}");
        expectProblem(
                400,
                "scalingPolicy.minSegments",
                "POST",
                path,
                policy + "\"FIXED_NUM_SEGMENTS\", \"minSegments\": 1.5}}");
        expectProblem(400, "between 1 and 10000", "POST", path, policy + "\"FIXED_NUM_SEGMENTS\"}}");
        String retention =
                "\"FIXED_NUM_SEGMENTS\", \"minSegments\": 1}, \"retentionPolicy\": {\"type\": \"LIMITED_SIZE_MB\"";
        expectProblem(
                400, "must not be less than", "POST", path, policy + retention + ", \"value\": 2, \"maxValue\": 1}}");
        expectProblem(413, "at most 65536 bytes", "POST", path, " ".repeat(70_000));
        expectProblem(405, "PATCH", "PATCH", path, "");
        expectProblem(404, "no resource exists at this path", "GET", "/v2", "");
        assertThat(statusLine("/v1/scopes/s/streams/%5/scaling")).isEqualTo("HTTP/1.1 400 Bad Request");
        assertThat(get(path).getJsonArray("streams")).isEmpty();
    }

    /** Sends a raw request, which client libraries would reject, and returns the response's status line. */
    private static String statusLine(String path) throws Exception {
        URI uri = URI.create("http://" + address);
        try (Socket socket = new Socket(uri.getHost(), uri.getPort())) {
            String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            InputStreamReader reader = new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII);
            return new BufferedReader(reader).readLine();
        }
    }
}
