/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.InputStream;
import java.net.Socket;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests publishing and reading events over plain HTTP and server-sent events. */
final class HttpEventsTest extends GatewayTest {

    private List<String> texts(JsonObject page) {
        return page.getJsonArray("events").stream()
                .map(event -> ((JsonObject) event).getString("text"))
                .toList();
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toList();
    }

    @Test
    void readsPublishedEventsUnchanged() throws Exception {
        createStream("a", 1);
        byte[] binary = {(byte) 0xff, 0, (byte) 0xfe};
        assertStatus(201, post(events("a") + "?routingKey=k", "text \u00e4\n"));
        assertStatus(201, post(events("a") + "?routingKey=k", BodyPublishers.ofByteArray(binary)));
        assertStatus(201, post(events("a") + "?routingKey=k", ""));
        List<JsonObject> events = get(events("a")).getJsonArray("events").stream()
                .map(JsonObject.class::cast)
                .toList();
        assertThat(events).hasSize(3);
        assertThat(events.get(0).getString("text")).isEqualTo("text \u00e4\n");
        assertThat(Base64.getDecoder().decode(events.get(1).getString("base64")))
                .isEqualTo(binary);
        assertThat(events.get(2).getString("text")).isEmpty();
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            List<byte[]> values = client.reader(new StreamName(scope, "a"), Serializers.bytes())
                    .events()
                    .map(event -> event.value())
                    .take(3)
                    .toList()
                    .blockingGet();
            assertThat(values.get(1)).isEqualTo(binary);
        }
    }

    @Test
    void publishesLinesAsEventsAndReadsThemInPages() throws Exception {
        createStream("a", 1);
        StringBuilder lines = new StringBuilder();
        numbers(0, 250)
                .forEach(number -> lines.append("{\"n\": ").append(number).append("}\n"));
        HttpResponse<String> stored = post(
                events("a") + "?routingKeyField=n",
                BodyPublishers.ofString(lines.toString()),
                "Content-Type",
                "application/x-ndjson");
        assertStatus(201, stored);
        assertThat(new JsonObject(stored.body()).getInteger("events")).isEqualTo(250);
        assertThat(readAllPages("a")).isEqualTo(lines.toString().lines().toList());
        seal("a");
        assertThat(readAllPages("a")).isEqualTo(lines.toString().lines().toList());
    }

    @Test
    void publishesToRecreatedStream() throws Exception {
        for (String event : List.of("first", "second", "third")) {
            createStream("a", 1);
            assertStatus(201, post(events("a"), event));
            assertThat(texts(get(events("a")))).containsExactly(event);
            seal("a");
            assertStatus(
                    204,
                    HTTP.send(
                            request("/v1/scopes/" + scope + "/streams/a")
                                    .DELETE()
                                    .build(),
                            BodyHandlers.ofString()));
        }
    }

    @Test
    void preservesLineBytes() throws Exception {
        createStream("a", 1);
        byte[] body = "\u00ef\u00bb\u00bf{\"k\":\"caf\u00e9\"}\r\n\r\n{\"k\":1}\r \n{\"k\":\"\u00c3\u00a9\"}"
                .getBytes(StandardCharsets.ISO_8859_1);
        HttpResponse<String> stored = post(
                events("a") + "?routingKeyField=k",
                BodyPublishers.ofByteArray(body),
                "Content-Type",
                "application/x-ndjson");
        assertStatus(201, stored);
        List<JsonObject> events = get(events("a")).getJsonArray("events").stream()
                .map(JsonObject.class::cast)
                .toList();
        assertThat(new String(
                        Base64.getDecoder().decode(events.get(0).getString("base64")), StandardCharsets.ISO_8859_1))
                .isEqualTo("{\"k\":\"caf\u00e9\"}");
        assertThat(events.stream().skip(1).map(event -> event.getString("text")))
                .containsExactly("{\"k\":1}\r ", "{\"k\":\"\u00e9\"}");
    }

    /** Covers both an explicit routing key and one extracted from an event field. */
    @Test
    void routesEventsWithSameKeyToOneSegment() throws Exception {
        createStream("a", 8);
        String lines = "{\"k\":{\"id\":7}}\n".repeat(20);
        for (String parameter : List.of("routingKey=7", "routingKeyField=k.id")) {
            for (String type : List.of("application/x-ndjson", "application/json")) {
                HttpResponse<String> stored = post(
                        events("a") + "?" + parameter,
                        BodyPublishers.ofString(
                                type.contains("nd")
                                        ? lines
                                        : lines.lines().findFirst().orElseThrow()),
                        "Content-Type",
                        type);
                assertStatus(201, stored);
            }
        }
        assertThat(get("/v1/scopes/" + scope + "/streams/a/segments").getJsonArray("segments").stream()
                        .filter(segment -> ((JsonObject) segment).getLong("to") > 0))
                .hasSize(1);
    }

    private List<String> readAllPages(String stream) throws Exception {
        List<String> all = new ArrayList<>();
        String from = "earliest";
        for (List<String> batch = List.of(""); !batch.isEmpty(); all.addAll(batch)) {
            JsonObject page = get(events(stream) + "?limit=99&from=" + from);
            batch = texts(page);
            assertThat(batch).hasSizeLessThan(100);
            from = page.getString("next").replace("+", "%2B");
        }
        return all;
    }

    @Test
    void deliversLargeEventsInOrder() throws Exception {
        createStream("a", 1);
        String large = "x".repeat(500_000);
        for (String event : List.of("1", large, "2", large)) {
            assertStatus(201, post(events("a") + "?routingKey=k", event));
        }
        assertThat(readAllPages("a")).containsExactly("1", large, "2", large);
        seal("a");
        assertThat(data(readEventStream("?from=earliest", "", 5))).containsExactly("1", large, "2", large, "{}");
    }

    /** A future timestamp also resolves to the current tail. */
    @ParameterizedTest
    @ValueSource(strings = {"latest", "time:2100-01-01T00:00:00Z"})
    void readsOnlyNewEventsFromTail(String end) throws Exception {
        createStream("a", 2);
        assertStatus(201, post(events("a"), "before"));
        String next = get(events("a") + "?from=" + end).getString("next").replace("+", "%2B");
        assertThat(texts(get(events("a") + "?from=" + next))).isEmpty();
        assertStatus(201, post(events("a"), "after"));
        assertThat(texts(get(events("a") + "?from=" + next))).containsExactly("after");
    }

    @Test
    void resumesEventStreamFromLastEventId() throws Exception {
        createStream("a", 2);
        for (String number : numbers(0, 20)) {
            assertStatus(201, post(events("a") + "?routingKey=k", number));
        }
        List<String> first = readEventStream("?from=earliest", "", 7);
        assertThat(data(first)).isEqualTo(numbers(0, 7));
        assertThat(data(readEventStream("", lastId(first), 13))).isEqualTo(numbers(7, 20));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "?from=time:2100-01-01T00:00:00Z"})
    void losesNoEventsWhenReconnectingBeforeFirstEvent(String end) throws Exception {
        createStream("a", 2);
        assertStatus(201, post(events("a"), "before"));
        List<String> first = readEventStream(end, "", 1);
        assertThat(first).contains("event: subscribed");
        assertStatus(201, post(events("a"), "between"));
        assertThat(data(readEventStream("", lastId(first), 1))).containsExactly("between");
    }

    @Test
    void acceptsLongPositionInPreviousFormat() throws Exception {
        createStream("a", 100);
        assertStatus(201, post(events("a"), "first"));
        String id;
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            id = "position:"
                    + Base64.getUrlEncoder()
                            .withoutPadding()
                            .encodeToString(client.reader(new StreamName(scope, "a"), Serializers.bytes())
                                    .events()
                                    .blockingFirst()
                                    .position()
                                    .toBytes());
        }
        assertThat(id).hasSizeGreaterThan(8 << 10);
        assertStatus(201, post(events("a"), "second"));
        assertThat(data(readEventStream("", id, 1))).containsExactly("second");
        assertThat(texts(get(events("a") + "?from=" + id))).containsExactly("second");
    }

    @Test
    void sendsFewerIdsAndCaughtUpOnRequest() throws Exception {
        createStream("a", 16);
        for (String number : numbers(0, 10)) {
            assertStatus(201, post(events("a") + "?routingKey=k", number));
        }
        List<String> lines = readEventStream("?from=earliest&positions=batch&caughtUp=true", "", 11);
        assertThat(lines).endsWith("event: caughtUp", "data: {}");
        List<String> ids = values(lines, "id: ");
        assertThat(ids).hasSize(3);
        assertThat(data(readEventStream("", ids.get(1), 2))).containsExactly("8", "9");
    }

    private static List<String> data(List<String> lines) {
        return values(lines, "data: ");
    }

    private static String lastId(List<String> lines) {
        List<String> ids = values(lines, "id: ");
        return ids.get(ids.size() - 1);
    }

    private static List<String> values(List<String> lines, String field) {
        return lines.stream()
                .filter(line -> line.startsWith(field))
                .map(line -> line.substring(field.length()))
                .toList();
    }

    /** Returns the raw server-sent event lines for the first events. */
    private List<String> readEventStream(String query, String lastId, int events) throws Exception {
        var request = request(events("a") + query).header("Accept", "text/event-stream");
        if (!lastId.isEmpty()) {
            request.header("Last-Event-ID", lastId);
        }
        HttpResponse<Stream<String>> response = HTTP.send(request.build(), BodyHandlers.ofLines());
        assertThat(response.headers().firstValue("Content-Type")).contains("text/event-stream");
        List<String> lines = new ArrayList<>();
        try (Stream<String> body = response.body()) {
            var all = body.iterator();
            for (int remaining = events; remaining > 0; ) {
                String line = all.next();
                lines.add(line);
                remaining -= line.startsWith("data: ") ? 1 : 0;
            }
        }
        return lines;
    }

    @Test
    void endsEventStreamWhenSealed() throws Exception {
        createStream("a", 1);
        assertStatus(201, post(events("a"), "two\nlines"));
        assertStatus(201, post(events("a"), "with a\rreturn"));
        seal("a");
        HttpResponse<String> all = HTTP.send(
                request(events("a") + "?from=earliest")
                        .header("Accept", "text/event-stream")
                        .build(),
                BodyHandlers.ofString());
        assertThat(all.body())
                .contains("data: two\ndata: lines\n\n")
                .contains("event: base64\ndata: d2l0aCBhDXJldHVybg==\n\n")
                .endsWith("id: end\nevent: ended\ndata: {}\n\n");
        HttpResponse<String> again = HTTP.send(
                request(events("a"))
                        .header("Accept", "text/event-stream")
                        .header("Last-Event-ID", "end")
                        .build(),
                BodyHandlers.ofString());
        assertStatus(204, again);
        assertThat(readEventStream("", "", 2)).contains("event: subscribed", "event: ended");
        assertThat(texts(get(events("a") + "?from=latest"))).isEmpty();
    }

    /** The gateway must not read more for a stalled peer than the socket buffers can hold. */
    @Test
    @Tag("long")
    void limitsReadAheadForSlowPeer() throws Exception {
        createStream("a", 1);
        long before = bytesRead();
        try (Socket slow = new Socket(server.http().getHost(), server.http().getPort());
                HeadraceClient client = HeadraceClient.connect(server.controller())) {
            slow.getOutputStream()
                    .write(("GET " + events("a")
                                    + "?from=earliest HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            assertThat(slow.getInputStream().read()).isEqualTo('H');
            client.writer(new StreamName(scope, "a"), Serializers.bytes())
                    .writeAll(
                            Flowable.range(0, 30_000).map(i -> new byte[1_000]).map(StreamRecord::of))
                    .blockingAwait();
            long acknowledgementsAndBuffers = 20L << 20;
            assertThat(bytesRead() - before).isLessThan(acknowledgementsAndBuffers);
            // The peer still receives all events once it resumes reading.
            InputStream in = slow.getInputStream();
            byte[] batch = new byte[1 << 16];
            for (long remaining = 30_000_000; remaining > 0; ) {
                remaining -= in.read(batch);
            }
        }
    }

    @Test
    void rejectsInvalidRequestsWithProblemDetails() throws Exception {
        createStream("a", 1);
        String line = "application/x-ndjson";
        assertProblem(404, "stream " + scope + "/none does not exist", events("none"), "x");
        assertProblem(400, "invalid stream name", events("_a%20b"), "x");
        assertProblem(413, "at most 1048576 bytes", events("a"), "x".repeat((1 << 20) + 1));
        assertProblem(
                400,
                "line 2 is not a JSON object",
                events("a") + "?routingKeyField=k",
                "{\"k\": 1}\nx",
                "Content-Type",
                line);
        assertProblem(
                400,
                "line 3 has no field k; no",
                events("a") + "?routingKeyField=k",
                "{\"k\":1}\n\n{}",
                "Content-Type",
                line);
        assertProblem(
                400, "line 1 has null in", events("a") + "?routingKeyField=k", "{\"k\":null}", "Content-Type", line);
        assertProblem(400, "request body has no field k", events("a") + "?routingKeyField=k", "{}");
        assertProblem(400, "cannot be combined", events("a") + "?routingKeyField=k&routingKey=k", "{}");
        assertProblem(415, "send the body uncompressed", events("a"), "x", "Content-Encoding", "gzip");
        assertProblem(
                403, "origin http://evil.example is not allowed", events("a"), "x", "Origin", "http://evil.example");
        assertStatus(
                201,
                post(
                        events("a"),
                        BodyPublishers.ofString("x"),
                        "Origin",
                        server.http().toString()));
        HttpResponse<String> unknownLength =
                post(events("a"), BodyPublishers.fromPublisher(BodyPublishers.ofString("x")));
        assertStatus(411, unknownLength);
        createStream("b", 1);
        String foreignPosition =
                get(events("b") + "?from=latest").getString("next").replace("+", "%2B");
        assertThat(foreignPosition).startsWith("position:");
        for (String from : List.of("bogus", "position:AAAA", "position:!", "cut:x", "time:noon", foreignPosition)) {
            HttpResponse<String> response =
                    HTTP.send(request(events("a") + "?from=" + from).build(), BodyHandlers.ofString());
            assertStatus(400, response);
        }
        assertStatus(
                404,
                HTTP.send(
                        request(events("none"))
                                .header("Accept", "text/event-stream")
                                .build(),
                        BodyHandlers.ofString()));
        assertThat(texts(get(events("a")))).containsExactly("x");
    }

    private static void assertProblem(int status, String detail, String path, String body, String... headers)
            throws Exception {
        HttpResponse<String> response = post(path, BodyPublishers.ofString(body), headers);
        assertThat(response.statusCode())
                .as(path + Arrays.toString(headers) + response.body())
                .isEqualTo(status);
        assertThat(response.headers().firstValue("Content-Type")).contains("application/problem+json");
        assertThat(new JsonObject(response.body()).getString("detail")).contains(detail);
    }

    @Test
    void usesBase64OnlyForTextThatEscapesWouldInflate() throws Exception {
        createStream("a", 1);
        String indented = "\t\t\t\uFFFD\n".repeat(1_000);
        assertStatus(201, post(events("a"), indented));
        assertStatus(201, post(events("a"), "\0".repeat(3_000)));

        JsonArray page = get(events("a")).getJsonArray("events");
        assertThat(page.getJsonObject(0).getString("text")).isEqualTo(indented);
        assertThat(page.getJsonObject(1).getString("base64")).isEqualTo("A".repeat(4_000));
    }

    @Test
    void rejectsLinesThatWouldRepeatLongKeyTooOften() throws Exception {
        createStream("a", 1);
        String target = events("a") + "?key=" + "k".repeat(10_000);
        for (String query : List.of("", "&expected=new")) {
            assertStatus(
                    413,
                    post(
                            target + query,
                            BodyPublishers.ofString("1\n".repeat(1_000)),
                            "Content-Type",
                            "application/x-ndjson"));
        }
        assertThat(get(events("a")).getJsonArray("events")).isEmpty();
    }
}
