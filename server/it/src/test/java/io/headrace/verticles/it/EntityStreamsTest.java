/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.StreamName;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests scope settings, creation on append and expected positions over HTTP and WebSocket. */
final class EntityStreamsTest extends GatewayTest {
    private final String settings = "/v1/scopes/" + scope + "/settings";
    private final String streams = "/v1/scopes/" + scope + "/streams";

    @BeforeEach
    void enableCreation() throws Exception {
        assertStatus(
                204,
                configure(JsonObject.of(
                        "createOnAppend",
                        JsonObject.of(
                                "scalingPolicy", JsonObject.of("type", "FIXED_NUM_SEGMENTS", "minSegments", 1)))));
    }

    private HttpResponse<String> configure(JsonObject body) throws Exception {
        return HTTP.send(
                request(settings).PUT(BodyPublishers.ofString(body.encode())).build(), BodyHandlers.ofString());
    }

    private static HttpResponse<String> postLines(String path, String lines) throws Exception {
        return post(path, BodyPublishers.ofString(lines), "Content-Type", "application/x-ndjson");
    }

    private JsonObject publish(String stream, String text) {
        return TestWebSocketPeer.message("publish", "p")
                .put("stream", scope + "/" + stream)
                .put("text", text);
    }

    private static List<String> values(String path, String array, String field) throws Exception {
        return get(path).getJsonArray(array).stream()
                .map(element -> ((JsonObject) element).getString(field))
                .toList();
    }

    private static String position(int status, HttpResponse<String> response) {
        assertStatus(status, response);
        return new JsonObject(response.body()).getString("position");
    }

    @Test
    void copiesAppendsToCombinedStream() throws Exception {
        JsonObject combined = JsonObject.of("name", "all", "segments", 2);
        assertStatus(204, configure(get(settings).put("combinedStream", combined)));

        assertStatus(201, post(events("a") + "?expected=new", "placed"));
        assertStatus(201, post(events("b") + "?producer=p&sequence=1", "other"));

        assertThat(get(settings).getJsonObject("combinedStream")).isEqualTo(combined);
        assertThat(values(events("all") + "?key=a", "events", "text")).containsExactly("placed");
        assertStatus(400, post(events("all"), "direct"));
        assertStatus(412, configure(new JsonObject()));
    }

    /** Uses more producers than a socket keeps claims for. */
    @Test
    void writesToNewStreamsWithoutControllerCalls() throws Exception {
        int count = 100;
        double before = controllerCalls();
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int i = 0; i < count; i++) {
                peer.send(TestWebSocketPeer.message("producer", "q")
                        .put("stream", scope + "/numbered-" + i)
                        .put("producer", "_p"));
                assertThat(peer.nextJson().getLong("last")).isZero();
            }
            for (int sequence = 1; sequence <= 2; sequence++) {
                for (int i = 0; i < count; i++) {
                    peer.send(
                            publish("numbered-" + i, "e").put("producer", "_p").put("sequence", sequence));
                    peer.send(publish("plain-" + i, "e"));
                    peer.send(publish("new-" + sequence + "-" + i, "e").put("expected", "new"));
                }
                for (int i = 0; i < 3 * count; i++) {
                    assertThat(peer.nextJson().getString("op")).isEqualTo("published");
                }
            }
        }
        // The server's own client makes a few calls in the background.
        assertThat(controllerCalls() - before).isLessThan(count / 2.0);
        assertThat(values(events("numbered-0"), "events", "text")).hasSize(2);
    }

    @Test
    void createsStreamsUpToLimitAndListsThemByPrefix() throws Exception {
        assertStatus(204, configure(get(settings).put("maxStreams", 3)));
        assertStatus(404, HTTP.send(request(events("read")).build(), BodyHandlers.ofString()));

        assertStatus(201, post(events("a-1"), "e"));
        assertStatus(201, post(events("a-2") + "?producer=p&sequence=1", "e"));
        assertStatus(
                201,
                postLines(
                        events("b") + "?envelope=json",
                        JsonObject.of("text", "e", "timestamp", 1).encode()));

        for (String query : List.of("", "?producer=p&sequence=1", "?expected=new")) {
            assertStatus(403, post(events("c") + query, "e"));
        }
        assertThat(get(settings).getLong("streams")).isEqualTo(3);
        assertThat(values(streams + "?prefix=a-", "streams", "streamName")).containsExactly("a-1", "a-2");
        assertStatus(400, configure(JsonObject.of("deleteEmptyAfterMillis", 1)));
    }

    @Test
    void appendsAtExpectedPosition() throws Exception {
        String path = events("a") + "?expected=";
        String first = position(201, postLines(path + "new", "1\n2\n"));
        assertThat(first).isEqualTo(get(events("a")).getString("next"));
        assertThat(position(409, post(path + "new", "x"))).isEqualTo(first);
        assertStatus(413, postLines(path + first, "x\n".repeat(1_001)));
        for (String invalid : List.of("", "latest", "position:2.0.0", "new&producer=p&sequence=1")) {
            assertStatus(400, post(path + invalid, "x"));
        }

        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            String second = peer.send(publish("a", "3").put("expected", first))
                    .nextJson()
                    .getString("position");
            assertThat(peer.send(publish("a", "x").put("expected", first))
                            .nextJson()
                            .getMap())
                    .containsEntry("status", 409)
                    .containsEntry("position", second);
            assertStatus(201, post(path + second, "4"));
        }
        assertThat(values(events("a"), "events", "text")).containsExactly("1", "2", "3", "4");
    }

    @Test
    void recreatesStreamOfCachedWriterWithoutReordering() throws Exception {
        List<String> texts = IntStream.range(0, 50).mapToObj(String::valueOf).toList();
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int round = 0; round < 2; round++) {
                texts.forEach(text -> peer.send(publish("a", text)));
                for (int i = 0; i < texts.size(); i++) {
                    peer.expectPublished("p");
                }
                assertThat(values(events("a"), "events", "text")).isEqualTo(texts);
                seal("a");
                assertStatus(204, HTTP.send(request(streams + "/a").DELETE().build(), BodyHandlers.ofString()));
            }
        }
    }

    private static double controllerCalls() throws Exception {
        String line = HTTP.send(request("/metrics").build(), BodyHandlers.ofString())
                .body()
                .lines()
                .filter(metric -> metric.startsWith("headrace_controller_calls_total"))
                .findFirst()
                .orElseThrow();
        return Double.parseDouble(line.substring(line.lastIndexOf(' ')));
    }

    @Test
    void acceptsNextOfCaughtUpPageAfterScalingAndTruncation() throws Exception {
        StreamName stream = new StreamName(scope, "a");
        String path = events("a") + "?expected=";
        String first = position(201, post(path + "new", "1"));
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            Administration administration = client.administration();
            administration
                    .scale(stream, Set.of(0L), List.of(new KeyRange(0, 1)))
                    .blockingAwait();
            String next = get(events("a")).getString("next");
            assertThat(get(events("a") + "?from=" + first).getString("next")).isEqualTo(next);
            assertStatus(201, post(path + next, "2"));

            administration
                    .tail(stream)
                    .flatMapCompletable(administration::truncate)
                    .blockingAwait();
            assertStatus(201, post(path + get(events("a")).getString("next"), "3"));
        }
        assertThat(values(events("a"), "events", "text")).containsExactly("3");
    }
}
