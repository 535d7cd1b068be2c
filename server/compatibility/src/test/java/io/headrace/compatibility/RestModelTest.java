/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pravega.controller.server.rest.generated.model.ReaderGroupProperty;
import io.pravega.controller.server.rest.generated.model.ReaderGroupsList;
import io.pravega.controller.server.rest.generated.model.ScopeProperty;
import io.pravega.controller.server.rest.generated.model.ScopesList;
import io.pravega.controller.server.rest.generated.model.StreamProperty;
import io.pravega.controller.server.rest.generated.model.StreamState;
import io.pravega.controller.server.rest.generated.model.StreamsList;
import io.pravega.controller.store.stream.ScaleMetadata;
import io.pravega.controller.store.stream.Segment;
import java.lang.reflect.Field;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Parses responses with Pravega's model classes, which reject unknown fields. */
@DisplayName("REST API")
@EnabledIf("io.headrace.compatibility.Server#isHeadrace")
class RestModelTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String CREATE = """
            {"streamName": "a", "format": "RECORDS", "streamTags": ["red"],
             "scalingPolicy": {"type": "BY_RATE_IN_EVENTS_PER_SEC", "targetRate": 9, "scaleFactor": 2, "minSegments": 1},
             "retentionPolicy": {"type": "LIMITED_DAYS", "value": 1, "maxValue": 2}}""";
    private static final String UPDATE = """
            {"streamTags": ["red"], "scalingPolicy": {"type": "FIXED_NUM_SEGMENTS", "minSegments": 1},
             "retentionPolicy": {"type": "LIMITED_SIZE_MB", "value": 1, "maxValue": 2}}""";

    @Test
    void returnsOnlyPravegaFields(Client client) throws Exception {
        String scope = "/" + client.scope();
        String stream = scope + "/streams/a";
        send(client, "POST", "", "{\"scopeName\": \"" + client.scope() + "\"}", ScopeProperty.class);
        get(client, scope, ScopeProperty.class);
        assertThat(get(client, "", ScopesList.class).getScopes()).isNotEmpty();

        StreamProperty created = send(client, "POST", scope + "/streams", CREATE, StreamProperty.class);
        assertThat(get(client, stream, StreamProperty.class)).isEqualTo(created);
        send(client, "PUT", stream, UPDATE, StreamProperty.class);
        client.createGroup("g", "a");
        for (String query : List.of("", "?filter_type=tag&filter_value=red", "?filter_type=showInternalStreams")) {
            assertThat(get(client, scope + "/streams" + query, StreamsList.class)
                            .getStreams())
                    .isNotEmpty();
        }
        assertThat(get(client, scope + "/readergroups", ReaderGroupsList.class).getReaderGroups())
                .hasSize(1);
        get(client, scope + "/readergroups/g", ReaderGroupProperty.class);

        // Pravega serializes these internal classes instead of its models, and Jackson cannot construct them.
        JsonNode event = get(client, stream + "/scaling-events?from=0&to=" + Long.MAX_VALUE, JsonNode.class)
                .get(0);
        assertHasFieldsOf(ScaleMetadata.class, event);
        assertHasFieldsOf(Segment.class, event.get("segments").get(0));

        send(client, "PUT", stream + "/state", "{\"streamState\": \"SEALED\"}", StreamState.class);
    }

    @Test
    void addsStreamDetailsOnRequest(Client client) throws Exception {
        String streams = "/" + client.createScope() + "/streams";
        for (JsonNode stream : List.of(
                send(client, "POST", streams + "?details=true", CREATE, JsonNode.class),
                send(client, "PUT", streams + "/a?details=true", UPDATE, JsonNode.class),
                get(client, streams + "/a?details=true", JsonNode.class),
                get(client, streams + "?details=true", JsonNode.class).at("/streams/0"))) {
            assertThat(stream.fieldNames()).toIterable().contains("id", "firstSegmentNumber", "format");
        }
    }

    private static void assertHasFieldsOf(Class<?> type, JsonNode json) {
        assertThat(json.fieldNames())
                .toIterable()
                .containsExactlyInAnyOrderElementsOf(Arrays.stream(type.getDeclaredFields())
                        .map(Field::getName)
                        .toList());
    }

    private static <T> T get(Client client, String path, Class<T> model) throws Exception {
        return send(client, "GET", path, "", model);
    }

    private static <T> T send(Client client, String method, String path, String body, Class<T> model) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(client.http().resolve("/v1/scopes" + path))
                .header("Content-Type", "application/json")
                .method(method, BodyPublishers.ofString(body))
                .build();
        HttpResponse<String> response = HTTP.send(request, BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 201);
        return JSON.readValue(response.body(), model);
    }
}
