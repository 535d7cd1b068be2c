/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.gateway;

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
    void allThatThePageRefersToIsServed() throws Exception {
        Set<String> known = new HashSet<>(Set.of("/"));
        Deque<String> left = new ArrayDeque<>(known);
        while (!left.isEmpty()) {
            String path = left.remove();
            HttpResponse<String> answer = HTTP.send(request(path).build(), BodyHandlers.ofString());
            assertStatus(200, answer);
            assertThat(answer.headers().firstValue("Content-Security-Policy"))
                    .hasValueSatisfying(policy -> assertThat(policy).startsWith("default-src 'none'"));
            REFERENCE
                    .matcher(answer.body())
                    .results()
                    .map(found -> "/console/" + found.group(1))
                    .filter(known::add)
                    .forEach(left::add);
        }
        assertThat(known).contains("/console/console.css", "/console/console.js", "/console/icon.svg");
    }

    @Test
    void segmentsAreToldWithTheirKeysAndWhatTheyHold() throws Exception {
        createStream("a", 2);
        assertStatus(201, post(events("a") + "?routingKey=k", "12345678"));
        String path = "/v1/scopes/" + scope + "/streams/a/segments";
        JsonObject open = get(path);
        assertThat(open.getString("state")).isEqualTo("open");
        assertThat(open.getLong("bytes")).isEqualTo(16);
        List<JsonObject> segments = open.getJsonArray("segments").stream()
                .map(JsonObject.class::cast)
                .toList();
        assertThat(segments).extracting(one -> one.getString("segment")).containsExactly("0.#epoch.0", "1.#epoch.0");
        assertThat(segments).extracting(one -> one.getDouble("high")).containsExactly(0.5, 1.0);
        assertThat(segments).extracting(one -> one.getLong("to")).containsExactlyInAnyOrder(0L, 16L);
        seal("a");
        assertThat(get(path)).isEqualTo(new JsonObject("{\"state\": \"sealed\", \"bytes\": 16, \"segments\": []}"));
    }

    @Test
    void whatWasWrittenOverTimeIsTold() throws Exception {
        createStream("a", 1);
        long began = System.currentTimeMillis();
        assertStatus(201, post(events("a"), "12345678"));
        String path = "/v1/scopes/" + scope + "/streams/a/writes?from=" + began;
        List<Long> bytes =
                get(path + "&step=2").getJsonArray("segments").getJsonObject(0).getJsonArray("bytes").stream()
                        .map(each -> ((Number) each).longValue())
                        .toList();
        assertThat(bytes.stream().mapToLong(Long::longValue).sum()).isEqualTo(16);
        assertStatus(400, HTTP.send(request(path + "&step=0&to=x").build(), BodyHandlers.ofString()));
    }

    @Test
    void namesOfAllScopesAreSearched() throws Exception {
        createStream("Letters", 1);
        createStream("lists", 1);
        String only = "&text=" + scope;
        assertThat(found("text=lett" + "&kind=stream")).contains("stream " + scope + "/Letters");
        assertThat(found("kind=stream" + only))
                .containsExactly("stream " + scope + "/Letters", "stream " + scope + "/lists");
        assertThat(found("limit=1" + only)).hasSize(1);
        assertThat(get("/v1/search?limit=1" + only).getBoolean("isComplete")).isFalse();
        assertThat(get("/v1/search?limit=2" + only).getBoolean("isComplete")).isTrue();
        assertThat(found("kind=table" + only)).isEmpty();
        assertStatus(400, HTTP.send(request("/v1/search?kind=scope").build(), BodyHandlers.ofString()));
    }

    private static List<String> found(String query) throws Exception {
        return get("/v1/search?" + query).getJsonArray("found").stream()
                .map(JsonObject.class::cast)
                .map(one -> one.getString("kind") + " " + one.getString("scope") + "/" + one.getString("name"))
                .toList();
    }

    @Test
    void whoAsksForTheSegmentsOfNoStreamIsTold() throws Exception {
        HttpResponse<String> answer = HTTP.send(
                request("/v1/scopes/" + scope + "/streams/absent/segments").build(), BodyHandlers.ofString());
        assertStatus(404, answer);
    }
}
