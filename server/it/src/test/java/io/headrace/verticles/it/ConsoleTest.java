/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests the console's assets and endpoints. See {@link ConsoleIT} for browser tests. */
final class ConsoleTest extends GatewayTest {
    private static final Pattern REFERENCE =
            Pattern.compile("(?:src=|href=|from )[\"'](?:/console/|\\./)([^\"']+)[\"']");

    @Test
    void servesAllReferencedAssets() throws Exception {
        Set<String> visited = new HashSet<>(Set.of("/"));
        Deque<String> pending = new ArrayDeque<>(visited);
        while (!pending.isEmpty()) {
            String path = pending.remove();
            HttpResponse<String> response = HTTP.send(request(path).build(), BodyHandlers.ofString());
            assertStatus(200, response);
            assertThat(response.headers().firstValue("Content-Security-Policy"))
                    .hasValueSatisfying(policy -> assertThat(policy).startsWith("default-src 'none'"));
            REFERENCE
                    .matcher(response.body())
                    .results()
                    .map(found -> "/console/" + found.group(1))
                    .filter(visited::add)
                    .forEach(pending::add);
        }
        assertThat(visited).contains("/console/console.css", "/console/console.js", "/console/icon.svg");
    }

    @Test
    void reportsSegmentKeyRangesAndSizes() throws Exception {
        createStream("a", 2);
        assertStatus(201, post(events("a") + "?routingKey=k", "12345678"));
        String path = "/v1/scopes/" + scope + "/streams/a/segments";
        JsonObject open = get(path);
        assertThat(open.getString("state")).isEqualTo("open");
        assertThat(open.getLong("bytes")).isEqualTo(16);
        List<JsonObject> segments = open.getJsonArray("segments").stream()
                .map(JsonObject.class::cast)
                .toList();
        assertThat(segments).extracting(item -> item.getString("segment")).containsExactly("0.#epoch.0", "1.#epoch.0");
        assertThat(segments).extracting(item -> item.getDouble("high")).containsExactly(0.5, 1.0);
        assertThat(segments).extracting(item -> item.getLong("to")).containsExactlyInAnyOrder(0L, 16L);
        seal("a");
        assertThat(get(path)).isEqualTo(new JsonObject("{\"state\": \"sealed\", \"bytes\": 16, \"segments\": []}"));
    }

    @Test
    void reportsWriteHistory() throws Exception {
        createStream("a", 1);
        long startMillis = System.currentTimeMillis();
        assertStatus(201, post(events("a"), "12345678"));
        String path = "/v1/scopes/" + scope + "/streams/a/writes?from=" + startMillis;
        List<Long> bytes =
                get(path + "&step=2").getJsonArray("segments").getJsonObject(0).getJsonArray("bytes").stream()
                        .map(each -> ((Number) each).longValue())
                        .toList();
        assertThat(bytes.stream().mapToLong(Long::longValue).sum()).isEqualTo(16);
        assertStatus(400, HTTP.send(request(path + "&step=0&to=x").build(), BodyHandlers.ofString()));
    }

    @Test
    void searchesNamesAcrossScopes() throws Exception {
        createStream("Letters", 1);
        createStream("lists", 1);
        String scopeFilter = "&text=" + scope;
        assertThat(search("text=lett" + "&kind=stream")).contains("stream " + scope + "/Letters");
        assertThat(search("kind=stream" + scopeFilter))
                .containsExactly("stream " + scope + "/Letters", "stream " + scope + "/lists");
        assertThat(search("limit=1" + scopeFilter)).hasSize(1);
        assertThat(get("/v1/search?limit=1" + scopeFilter).getBoolean("isComplete"))
                .isFalse();
        assertThat(get("/v1/search?limit=2" + scopeFilter).getBoolean("isComplete"))
                .isTrue();
        assertThat(search("kind=table" + scopeFilter)).isEmpty();
        assertStatus(400, HTTP.send(request("/v1/search?kind=scope").build(), BodyHandlers.ofString()));
    }

    private static List<String> search(String query) throws Exception {
        return get("/v1/search?" + query).getJsonArray("found").stream()
                .map(JsonObject.class::cast)
                .map(item -> item.getString("kind") + " " + item.getString("scope") + "/" + item.getString("name"))
                .toList();
    }

    @Test
    void returnsNotFoundForSegmentsOfMissingStream() throws Exception {
        HttpResponse<String> response = HTTP.send(
                request("/v1/scopes/" + scope + "/streams/absent/segments").build(), BodyHandlers.ofString());
        assertStatus(404, response);
    }
}
