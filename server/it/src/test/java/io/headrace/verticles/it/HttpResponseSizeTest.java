/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that response size is bounded regardless of the amount of data. */
final class HttpResponseSizeTest extends GatewayTest {

    @Test
    void paginatesStreamsWithManyTags() throws Exception {
        List<String> names = IntStream.range(10, 40).mapToObj(i -> "s" + i).toList();
        JsonArray tags = new JsonArray(
                IntStream.range(100, 220).mapToObj(i -> i + "x".repeat(200)).toList());
        for (String name : names) {
            JsonObject policy =
                    new JsonObject().put("type", "FIXED_NUM_SEGMENTS").put("minSegments", 1);
            JsonObject stream = new JsonObject()
                    .put("streamName", name)
                    .put("scalingPolicy", policy)
                    .put("streamTags", tags);
            assertStatus(201, post("/v1/scopes/" + scope + "/streams", stream.encode()));
        }
        List<String> listed = new ArrayList<>();
        int pages = 0;
        String token = "";
        do {
            JsonObject page = get("/v1/scopes/" + scope + "/streams?continuationToken=" + token);
            assertThat(page.encode()).hasSizeLessThan(600_000);
            page.getJsonArray("streams").forEach(stream -> listed.add(((JsonObject) stream).getString("streamName")));
            token = page.getString("continuationToken", "");
            pages++;
        } while (!token.isEmpty());
        assertThat(listed).isEqualTo(names);
        assertThat(pages).isEqualTo(3);
    }
}
