/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests batches and their parameters over WebSocket and HTTP. */
final class BatchPublishTest extends GatewayTest {
    private JsonObject batch(int first, int count) {
        return message("publish", "p")
                .put("stream", scope + "/a")
                .put(
                        "events",
                        new JsonArray(IntStream.range(first, first + count)
                                .mapToObj(i -> JsonObject.of("key", "k" + i % 7, "text", Integer.toString(i)))
                                .toList()));
    }

    private JsonObject numbered(int first, int count) {
        return batch(first, count).put("producer", "p").put("sequence", first);
    }

    private List<Integer> stored() throws Exception {
        return get(events("a") + "?limit=1000").getJsonArray("events").stream()
                .map(event -> Integer.valueOf(((JsonObject) event).getString("text")))
                .toList();
    }

    @Test
    void acknowledgesBatchOnceAndKeepsKeyOrder() throws Exception {
        createStream("a", 4);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(batch(0, 300)).send(batch(300, 300));
            assertThat(peer.nextJson().getInteger("events")).isEqualTo(300);
            assertThat(peer.nextJson().getInteger("events")).isEqualTo(300);
        }
        assertThat(stored()).hasSize(600);
        stored().stream()
                .collect(Collectors.groupingBy(i -> i % 7))
                .values()
                .forEach(key -> assertThat(key).isSorted());
    }

    @Test
    void rejectsInvalidBatches() throws Exception {
        createStream("a", 1);
        JsonArray needsRecords = JsonArray.of(JsonObject.of("tombstone", true), JsonObject.of("text", "1"));
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (JsonObject invalid : List.of(
                    batch(0, 0),
                    batch(0, 1_001),
                    batch(0, 1).put("key", "k"),
                    batch(0, 1).put("events", needsRecords),
                    numbered(1, 1).put("events", needsRecords))) {
                assertThat(peer.send(invalid).nextJson().getInteger("status")).isEqualTo(400);
            }
        }
        assertThat(stored()).isEmpty();
    }

    @Test
    void countsDuplicatesAfterReconnect() throws Exception {
        createStream("a", 4);
        try (TestWebSocketPeer first = new TestWebSocketPeer();
                TestWebSocketPeer second = new TestWebSocketPeer()) {
            assertThat(first.send(numbered(1, 50)).nextJson().getInteger("duplicates"))
                    .isZero();
            assertThat(second.send(numbered(31, 50)).nextJson())
                    .isEqualTo(message("published", "p")
                            .put("events", 50)
                            .put("sequence", 80)
                            .put("duplicates", 20));
            assertThat(second.send(numbered(82, 5)).nextJson().getInteger("last"))
                    .isEqualTo(80);
            assertThat(first.send(numbered(51, 50)).nextJson().getInteger("status"))
                    .isEqualTo(409);
        }
        assertThat(stored()).hasSize(80).doesNotHaveDuplicates();
    }

    @Test
    void storesRepeatedPostOnce() throws Exception {
        createStream("a", 4);
        String lines =
                IntStream.range(0, 1_500).mapToObj(i -> "{\"k\":" + i + "}\n").collect(Collectors.joining());
        for (int duplicates : List.of(0, 1_500)) {
            HttpResponse<String> response = post(
                    events("a") + "?keyField=k&producer=p&sequence=1",
                    BodyPublishers.ofString(lines),
                    "Content-Type",
                    "application/x-ndjson");
            assertThat(new JsonObject(response.body()))
                    .isEqualTo(JsonObject.of("events", 1_500, "sequence", 1_500, "duplicates", duplicates));
        }
        var gap = post(
                events("a") + "?producer=p&sequence=1502",
                BodyPublishers.ofString("x"),
                "Content-Type",
                "application/x-ndjson");
        assertStatus(409, gap);
        assertThat(new JsonObject(gap.body()).getInteger("last")).isEqualTo(1_500);
        assertThat(new JsonObject(post(events("a") + "/last-sequence?producer=p", "")
                                .body())
                        .getInteger("last"))
                .isEqualTo(1_500);
        assertStatus(201, post(events("a") + "?producer=p&sequence=1501", "x"));
    }

    @Test
    void routesByKeyUnderEveryName() throws Exception {
        createStream("a", 4);
        List<String> queries = List.of("?key=key", "?routingKey=key", "?keyBase64=a2V5");
        for (int i = 0; i < 12; i++) {
            assertStatus(201, post(events("a") + queries.get(i % 3), Integer.toString(i)));
        }
        assertThat(stored()).hasSize(12).isSorted();
    }

    @Test
    void rejectsParametersThatWouldBeIgnored() throws Exception {
        createStream("a", 1);
        for (String query : List.of(
                "kye=k",
                "key=a&key=b",
                "key=a&routingKey=b",
                "sequence=1",
                "producer=p&sequence=0",
                "producer=&sequence=1")) {
            assertStatus(400, post(events("a") + "?" + query, "1"));
        }
        assertThat(stored()).isEmpty();
        for (String path : List.of("/v1/scopes", "/v1/health", events("a"))) {
            HttpResponse<String> response = HTTP.send(request(path + "?x=1").build(), BodyHandlers.ofString());
            assertStatus(400, response);
            assertThat(response.body()).contains("x is not a known query parameter");
        }
    }

    @Test
    void keepsOrderAndSeparateResultsOfPipelinedMessages() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int i = 0; i < 300; i += 3) {
                peer.send(message("publish", "single")
                                .put("stream", scope + "/a")
                                .put("text", Integer.toString(i)))
                        .send(message("publish", "invalid")
                                .put("stream", scope + "/a")
                                .put("tombstone", true))
                        .send(batch(i + 1, 2));
            }
            for (int i = 0; i < 300; i++) {
                JsonObject response = peer.nextJson();
                assertThat(response.getString("op"))
                        .isEqualTo(response.getString("id").equals("invalid") ? "error" : "published");
            }
        }
        assertThat(stored()).isEqualTo(IntStream.range(0, 300).boxed().toList());
    }
}
