/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that lists with a size limit do not look complete when they are not. */
final class BoundedListTest extends GatewayTest {
    private void publish(int count) throws Exception {
        String lines = IntStream.range(1_000, 1_000 + count)
                .mapToObj(i -> "{\"id\":\"" + i + "\"}\n")
                .collect(Collectors.joining());
        assertStatus(
                201,
                post(
                        events("a") + "?keyField=id",
                        BodyPublishers.ofString(lines),
                        "Content-Type",
                        "application/x-ndjson"));
    }

    @Test
    void reportsWhetherDeadLettersAreComplete() throws Exception {
        createStream("a", 1);
        for (boolean isComplete : List.of(true, false)) {
            publish(60);
            assertThat(get("/v1/scopes/" + scope + "/streams/a/dead-letters").getBoolean("isComplete"))
                    .isEqualTo(isComplete);
        }
    }

    @Test
    void countsUnreadEventsOfUnsampledSegments() throws Exception {
        createStream("a", 40);
        publish(400);
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.readerGroups(scope)
                    .create("g", ReaderGroupConfiguration.of(new StreamName(scope, "a")))
                    .blockingGet();
        }
        JsonObject lag = get("/v1/scopes/" + scope + "/readergroups/g/lag");
        assertThat(lag.getInteger("unreadEvents")).isEqualTo(400);
        assertThat(lag.getInteger("omittedSegments")).isZero();
    }

    @Test
    void continuesListOfOpenTransactions() throws Exception {
        createStream("a", 1);
        String path = "/v1/scopes/" + scope + "/streams/a/transactions";
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            EventWriter<byte[]> writer = client.writer(new StreamName(scope, "a"), Serializers.bytes());
            Flowable.range(0, 501).flatMapSingle(i -> writer.begin(), false, 16).blockingSubscribe();
            JsonObject first = get(path);
            JsonObject second = get(path + "?after=" + first.getString("next"));
            assertThat(first.getJsonArray("open")).hasSize(500);
            assertThat(second.getJsonArray("open")).hasSize(1);
            assertThat(second.containsKey("next")).isFalse();
        }
    }
}
