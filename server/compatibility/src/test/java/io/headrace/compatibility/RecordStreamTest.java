/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.pravega.PravegaRecord;
import io.headrace.pravega.RecordSerializers;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.Serializer;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Exchanges records between the Pravega client and the gateway, which uses the reactive client. */
@DisplayName("Streams of records")
@EnabledIf("io.headrace.compatibility.Server#isHeadrace")
class RecordStreamTest {
    private static final Serializer<PravegaRecord<String>> RECORDS = RecordSerializers.records(Client.STRINGS);
    private static final EventWriterConfig WRITER = EventWriterConfig.builder().build();
    private static final Instant TIME = Instant.ofEpochMilli(7);

    @Test
    void keepsFormatOnUpdate(Client client) throws Exception {
        createRecordStream(client);
        assertThat(client.streams().updateStream(client.scope(), "a", Client.fixed(2)))
                .isTrue();

        assertThat(SegmentIds.current(client, "a")).hasSize(2);
        assertThat(http(client, "/a?details=true", "")).contains("\"format\":\"RECORDS\"");
    }

    @Test
    void writesRecordsAndBareValues(Client client) throws Exception {
        createRecordStream(client);
        client.writer("a", RECORDS, WRITER)
                .writeEvent(
                        "k",
                        new PravegaRecord<>("v", null, TIME, List.of())
                                .withKey("k")
                                .withHeader("h", "1"))
                .join();
        client.writer("a", RecordSerializers.values(Client.STRINGS), WRITER)
                .writeEvent("k", "wrapped")
                .join();
        client.write("a", "bare");

        assertThat(http(client, "/a/events", ""))
                .contains(
                        "{\"text\":\"v\",\"key\":\"k\",\"timestamp\":7,\"headers\":[{\"name\":\"h\",\"text\":\"1\"}],",
                        "{\"text\":\"wrapped\",\"timestamp\":",
                        "{\"text\":\"bare\",\"pointer\":");
    }

    @Test
    void readsRecordsAndBareValues(Client client) throws Exception {
        createRecordStream(client);
        http(
                client,
                "/a/events?envelope=json",
                "{\"text\":\"v\",\"key\":\"\",\"timestamp\":7,\"headers\":[{\"name\":\"h\",\"text\":\"1\"},{\"name\":\"h\"}]}");
        client.write("a", "bare");
        http(client, "/a/events?envelope=json", "{\"tombstone\":true,\"keyBase64\":\"/w==\",\"timestamp\":7}");

        assertThat(read(client, "records", RECORDS, 3))
                .containsExactly(
                        new PravegaRecord<>(
                                "v",
                                UTF_8.encode(""),
                                TIME,
                                List.of(
                                        new PravegaRecord.Header("h", UTF_8.encode("1")),
                                        new PravegaRecord.Header("h", null))),
                        PravegaRecord.of("bare"),
                        new PravegaRecord<>(null, ByteBuffer.wrap(new byte[] {-1}), TIME, List.of()));
        assertThat(read(client, "values", RecordSerializers.values(Client.STRINGS), 2))
                .containsExactly("v", "bare");
        assertThatThrownBy(() -> read(client, "all-values", RecordSerializers.values(Client.STRINGS), 3))
                .hasMessageContaining("tombstone");
    }

    private static <T> List<T> read(Client client, String group, Serializer<T> serializer, int count) {
        client.createGroup(group, "a");
        EventStreamReader<T> reader = client.register(client.events()
                .createReader("r", group, serializer, ReaderConfig.builder().build()));
        List<T> events = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            events.add(reader.readNextEvent(60_000).getEvent());
        }
        return events;
    }

    private static void createRecordStream(Client client) throws Exception {
        client.createScope();
        http(
                client,
                "",
                "{\"streamName\":\"a\",\"format\":\"RECORDS\",\"scalingPolicy\":{\"type\":\"FIXED_NUM_SEGMENTS\",\"minSegments\":1}}");
    }

    /** Posts the body, or gets the resource if the body is empty. Returns the response without white space. */
    private static String http(Client client, String path, String body) throws Exception {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(client.http().resolve("/v1/scopes/" + client.scope() + "/streams" + path));
        if (!body.isEmpty()) {
            request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(body));
        }
        HttpResponse<String> response = HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 201);
        return response.body().replaceAll("\\s", "");
    }
}
