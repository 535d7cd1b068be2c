/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Makes the client calls of Debezium Server's Pravega sink, whose streams are named after database tables. */
@DisplayName("Change data capture")
@EnabledIf("io.headrace.compatibility.Server#isHeadrace")
class ChangeDataCaptureTest {
    private static final String STREAM = "db.public.order_items";

    @Test
    void writesToStreamWithUnderscore(Client client) throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        URI streams = client.http().resolve("/v1/scopes/" + client.createScope() + "/streams");
        HttpResponse<String> created = http.send(
                HttpRequest.newBuilder(streams)
                        .POST(BodyPublishers.ofString("""
                                {"streamName": "%s", "scalingPolicy": {"type": "FIXED_NUM_SEGMENTS", "minSegments": 1}}""".formatted(STREAM)))
                        .build(),
                BodyHandlers.ofString());
        assertThat(created.statusCode()).as(created.body()).isEqualTo(201);

        try (EventStreamWriter<String> writer = client.writer(STREAM)) {
            writer.writeEvent("key", "plain").join();
        }
        try (TransactionalEventStreamWriter<String> writer = client.transactions(STREAM)) {
            Transaction<String> transaction = writer.beginTxn();
            transaction.writeEvent("key", "transactional");
            transaction.commit();
        }

        HttpRequest read = HttpRequest.newBuilder(URI.create(streams + "/" + STREAM + "/events?from=earliest"))
                .build();
        assertThat(eventually(
                        "the transaction was not committed",
                        () -> http.send(read, BodyHandlers.ofString()).body(),
                        page -> page.contains("transactional")))
                .containsSubsequence("plain", "transactional");
        assertThatThrownBy(() -> client.scopedStream(STREAM)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> client.streams().createStream(client.scope(), STREAM, Client.fixed(1)))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
