/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests keys, timestamps, headers and pointers over HTTP, server-sent events and WebSockets. */
final class GatewayRecordsTest extends GatewayTest {
    private static final String SCALING = "\"scalingPolicy\": {\"type\": \"FIXED_NUM_SEGMENTS\", \"minSegments\": 1}";

    private static final String LINES = """
            {"text":"no key","timestamp":1}
            {"text":"","key":"","timestamp":2}
            {"tombstone":true,"key":"k","timestamp":3}
            {"base64":"/w==","keyBase64":"/gA=","timestamp":-4}
            {"text":"h","timestamp":5,"headers":[{"name":"a","text":""},{"name":"b"},{"name":"a","base64":"/w=="}]}
            """;

    private static final List<JsonObject> SAMPLES =
            LINES.lines().map(JsonObject::new).toList();

    @BeforeEach
    void createRecordStream() throws Exception {
        assertStatus(201, post(streams(), "{\"streamName\": \"r\", \"format\": \"RECORDS\", " + SCALING + "}"));
    }

    private String streams() {
        return "/v1/scopes/" + scope + "/streams";
    }

    private HttpResponse<String> postLines(String stream, String lines) throws Exception {
        return post(
                events(stream) + "?envelope=json",
                BodyPublishers.ofString(lines),
                "Content-Type",
                "application/x-ndjson");
    }

    private List<JsonObject> page(String stream) throws Exception {
        return get(events(stream)).getJsonArray("events").stream()
                .map(JsonObject.class::cast)
                .toList();
    }

    /** Removes the fields that are not part of the record. */
    private static JsonObject record(JsonObject event) {
        JsonObject record = event.copy();
        List.of("op", "id", "stream", "position", "pointer", "segment", "offset", "size")
                .forEach(record::remove);
        return record;
    }

    private static void assertSamples(List<JsonObject> events) {
        assertThat(events.stream().map(GatewayRecordsTest::record)).containsExactlyElementsOf(SAMPLES);
    }

    @Test
    void readsPostedRecordsOverHttpAndInJava() throws Exception {
        HttpResponse<String> stored = postLines("r", LINES);
        assertStatus(201, stored);

        assertSamples(page("r"));
        assertThat(new JsonObject(stored.body()).getString("pointer"))
                .isNotNull()
                .isEqualTo(page("r").get(4).getString("pointer"));
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            assertThat(client.reader(new StreamName(scope, "r"), Serializers.utf8())
                            .events()
                            .map(StreamRecord::from)
                            .elementAtOrError(4)
                            .blockingGet())
                    .isEqualTo(StreamRecord.of("h")
                            .withTimestamp(Instant.ofEpochMilli(5))
                            .withHeaders(
                                    List.of(Header.of("a", ""), Header.ofNull("b"), Header.of("a", new byte[] {-1}))));
        }
    }

    @Test
    void storesRoutingKeyOnlyInStreamOfRecords() throws Exception {
        createStream("v", 1);
        assertStatus(201, post(events("r") + "?routingKey=k", "hello"));
        HttpResponse<String> stored = post(events("v") + "?routingKey=k", "hello");

        assertThat(record(page("r").get(0)).fieldNames()).containsExactly("text", "key", "timestamp");
        assertThat(record(page("v").get(0)).fieldNames()).containsExactly("text");
        assertThat(new JsonObject(stored.body()).getString("pointer")).isEqualTo(scope + "/v/0.#epoch.0:0-13");
    }

    @Test
    void keepsMetadataOfLargeEvent() throws Exception {
        JsonObject large = SAMPLES.get(4).copy().put("text", "x".repeat(900_000));
        assertStatus(201, post(events("r") + "?envelope=json", large.encode()));
        assertThat(record(page("r").get(0))).isEqualTo(large);
    }

    @Test
    void sendsRecordsAsServerSentEvents() throws Exception {
        assertStatus(201, postLines("r", LINES));
        seal("r");

        assertSamples(serverSentEvents("json")
                .lines()
                .filter(line -> line.startsWith("data: "))
                .limit(SAMPLES.size())
                .map(line -> new JsonObject(line.substring("data: ".length())))
                .toList());
        assertThat(serverSentEvents("none")).contains("\ndata: no key\n\n", "\nevent: tombstone\n");
    }

    private String serverSentEvents(String envelope) throws Exception {
        return HTTP.send(
                        request(events("r") + "?from=earliest&envelope=" + envelope)
                                .header("Accept", "text/event-stream")
                                .build(),
                        BodyHandlers.ofString())
                .body();
    }

    @Test
    void publishesAndSubscribesOverWebSocket() throws Exception {
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int i = 0; i < SAMPLES.size(); i++) {
                JsonObject published = peer.send(message("publish", "p")
                                .put("stream", scope + "/r")
                                .mergeIn(SAMPLES.get(i)))
                        .nextJson();
                assertThat(published.getString("pointer"))
                        .isNotNull()
                        .isEqualTo(page("r").get(i).getString("pointer"));
            }
            peer.send(message("subscribe", "s")
                            .put("positions", "event")
                            .put("stream", scope + "/r")
                            .put("from", "earliest")
                            .put("permits", 5))
                    .next();
            for (JsonObject sample : SAMPLES) {
                assertThat(record(peer.nextJson())).isEqualTo(sample);
            }
        }
    }

    @Test
    void storesRecordsOfProducersAndTransactions() throws Exception {
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int i = 0; i < 3; i++) {
                peer.send(message("publish", "p")
                                .put("stream", scope + "/r")
                                .put("producer", "p")
                                .put("sequence", i + 1)
                                .mergeIn(SAMPLES.get(i)))
                        .next();
            }
            String id = peer.send(message("begin", "b").put("stream", scope + "/r"))
                    .nextJson()
                    .getString("transaction");
            for (int i = 3; i < 5; i++) {
                peer.send(message("publish", "p").put("transaction", id).mergeIn(SAMPLES.get(i)))
                        .next();
            }
            peer.send(message("commit", "c").put("transaction", id)).next();
            peer.send(message("subscribe", "s")
                            .put("positions", "event")
                            .put("stream", scope + "/r")
                            .put("from", "earliest")
                            .put("permits", 5))
                    .next();
            for (JsonObject sample : SAMPLES) {
                assertThat(record(peer.nextJson())).isEqualTo(sample);
            }
        }
    }

    @Test
    void tellsTombstoneFromEmptyValueInBinaryProtocol() throws Exception {
        try (TestWebSocketPeer peer = new TestWebSocketPeer(true, "headrace.binary.v2")) {
            JsonObject target = new JsonObject().put("stream", scope + "/r");
            peer.send(1, target, new byte[0]).nextBytes();
            peer.send(1, target.copy().put("tombstone", true), new byte[0]).nextBytes();
            peer.send(2, target.copy().put("from", "earliest").put("permits", 2).put("positions", "event"), new byte[0])
                    .nextBytes();
            for (boolean isTombstone : new boolean[] {false, true}) {
                Buffer event = peer.nextBytes();
                assertThat(new JsonObject(event.getString(6, event.length(), UTF_8.name()))
                                .getBoolean("tombstone", false))
                        .isEqualTo(isTombstone);
            }
        }
    }

    @Test
    void storesNothingIfAnyLineIsInvalid() throws Exception {
        createStream("v", 1);
        assertRejected(postLines("v", "{\"text\":\"a\"}\n" + LINES), "line 2 has a timestamp", "format VALUES");
        assertRejected(post(events("v") + "?envelope=json", SAMPLES.get(4).encode()), "its format is values");
        assertRejected(postLines("r", LINES + "{\"text\":\"a\",\"headers\":[{}]}"), "line 6", "headers[0].name");
        assertRejected(postLines("r", "{\"text\":\"a\",\"tombstone\":true}"), "tombstone cannot be combined");
        assertRejected(postLines("r", "{\"text\":\"a\",\"keyBase64\":\"!\"}"), "keyBase64 is invalid");
        assertRejected(postLines("r", "{\"text\":\"a\",\"timestamp\":\"now\"}"), "timestamp must be an integer");
        assertRejected(postLines("r", "null"), "line 1");
        assertRejected(post(events("r") + "?envelope=json&routingKey=k", "{}"), "cannot be combined");

        assertThat(page("v")).isEmpty();
        assertThat(page("r")).isEmpty();
    }

    private static void assertRejected(HttpResponse<String> response, String... details) {
        assertStatus(400, response);
        assertThat(response.body()).contains(details);
    }

    @Test
    void neverChangesFormat() throws Exception {
        createStream("v", 1);
        assertThat(new JsonObject(update("r?details=true", "").body()).getString("format"))
                .isEqualTo("RECORDS");
        assertStatus(200, update("r", "\"format\": \"RECORDS\", "));
        assertStatus(409, update("r", "\"format\": \"VALUES\", "));
        assertStatus(409, update("v", "\"format\": \"RECORDS\", "));

        assertThat(get(streams() + "/r?details=true").getString("format")).isEqualTo("RECORDS");
        assertThat(get(streams() + "/v?details=true").fieldNames()).doesNotContain("format");
    }

    private HttpResponse<String> update(String stream, String fields) throws Exception {
        return HTTP.send(
                request(streams() + "/" + stream)
                        .PUT(BodyPublishers.ofString("{" + fields + SCALING + "}"))
                        .build(),
                BodyHandlers.ofString());
    }
}
