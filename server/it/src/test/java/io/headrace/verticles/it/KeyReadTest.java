/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.record.RecordTrailer;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.formats.StreamCursor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that reads of selected keys are complete, skip other segments, and reveal no other key. */
@Tag("long")
final class KeyReadTest extends GatewayTest {
    private static final String FILLER = "x".repeat(100_000);

    @Test
    void readsOnlySegmentsOfKeyAcrossScaling() throws Exception {
        createRecords(16);
        String distant = IntStream.range(0, 100)
                .mapToObj(i -> "k" + i)
                .filter(key -> Math.abs(RoutingKeyHash.position(key) - RoutingKeyHash.position("ann")) > 0.4)
                .findFirst()
                .orElseThrow();
        for (int segments : List.of(5, 7, 3)) {
            publish("ann", "before " + segments);
            fill(distant, 1);
            assertStatus(200, post("/v1/scopes/" + scope + "/streams/a/scale", "{\"segments\":" + segments + "}"));
        }
        fill(distant, 1);
        List<String> history = List.of("before 5", "before 7", "before 3");
        long before = bytesRead();

        assertThat(readAll("key=ann", "last:1")).containsExactly("before 3");
        assertThat(readAll("key=ann", "last:9")).isEqualTo(history);
        assertThat(readAll("key=ann&limit=1", "earliest")).isEqualTo(history);
        assertThat(subscribe("earliest")).isEqualTo(history);
        assertThat(subscribe("last:3")).isEqualTo(history);
        assertThat(bytesRead() - before).isLessThan(FILLER.length());

        String end = get(events("a") + "?key=ann").getString("next");
        publish("ann", "new");
        assertThat(readAll("keyPrefix=", end)).containsExactly("new");
    }

    @Test
    void continuesSearchThatReachesScanLimit() throws Exception {
        createRecords(1);
        publish("ann", "1");
        publish("ann", "2");

        fill("bob", 70);
        publish("ann", "3");

        JsonObject stopped = get(events("a") + "?key=ann&from=last:2");
        assertThat(stopped.getBoolean("caughtUp")).isFalse();
        assertThat(stopped.getJsonArray("events")).isEmpty();
        assertThat(subscribe("last:2")).containsExactly("2", "3");
        publish("ann", "4");
        assertThat(readAll("key=ann", stopped.getString("next"))).containsExactly("2", "3", "4");
    }

    @Test
    void findsLargeLastEvent() throws Exception {
        createRecords(1);
        publish("ann", FILLER.repeat(4));
        publish("bob", FILLER.repeat(5));
        assertThat(readAll("key=ann", "last:1")).extracting(String::length).containsExactly(400_000);
    }

    @Test
    void rejectsForgedSearchProgress() throws Exception {
        createRecords(1);
        publish("ann", "1");
        for (String from : List.of(
                "last:1~", "last:1~~~", "last:1~a~b~c", "last:1~" + at(1_000) + "~~", "last:1~" + at(3) + "~~")) {
            assertStatus(400, read(from));
        }
    }

    /** Ann's first value is an event header that claims everything up to the end of her next record, which has her key. */
    @ParameterizedTest
    @ValueSource(ints = {1, 100_000})
    void rejectsPositionThatWrapsOtherKeysInForgedEvent(int repeats) throws Exception {
        createRecords(1);
        String secret = "secret".repeat(repeats);
        int header = EventFrames.HEADER_BYTES;
        int trailer = new RecordTrailer(false, 0, ByteBuffer.allocate(3), List.of()).encode().length;
        byte[] forged = ByteBuffer.allocate(header)
                .putLong(3L * trailer + 2L * header + secret.length() + 1)
                .array();
        assertStatus(201, post(events("a") + "?key=ann", BodyPublishers.ofByteArray(forged)));
        publish("bob", secret);
        publish("ann", "z");

        assertThat(read(at(header)).statusCode()).isEqualTo(400);
        assertThat(subscribe(at(header))).containsExactly("error 400");
        // The error must not quote the bytes at the position either.
        int secretOffset = 3 * header + trailer;
        assertThat(read(at(secretOffset)).body())
                .isEqualTo(read(at(secretOffset + 1)).body());
        assertThat(readAll("key=ann", at(0))).hasSize(2);
    }

    /** Nothing in the content of this event shows that it is part of another. A success would also reveal that it is there. */
    @ParameterizedTest
    @ValueSource(strings = {"ann", "eve"})
    void rejectsPositionOfRecordInsideValue(String key) throws Exception {
        createRecords(1);
        int header = EventFrames.HEADER_BYTES;
        byte[] trailer = new RecordTrailer(false, 1_800_000_012_345L, UTF_8.encode(key), List.of()).encode();
        ByteBuf value = Unpooled.buffer();
        EventFrames.write(value, "secret".getBytes(UTF_8), trailer);
        // The remaining bytes of the outer record also form an event.
        value.writeLong(trailer.length);
        assertStatus(201, post(events("a") + "?key=bob", BodyPublishers.ofByteArray(ByteBufUtil.getBytes(value))));
        publish("ann", "z");

        assertThat(readAll("key=ann", at(0))).containsExactly("z");
        assertThat(read(at(header)).statusCode()).isEqualTo(400);
        assertThat(subscribe(at(header))).containsExactly("error 400");
    }

    /**
     * A finished segment makes the subscriber appear to be ahead of the tail, so its reader has no end. If it waited for the rest
     * of the supposed event, the time of its failure would reveal the value.
     */
    @Test
    void rejectsForgedPositionWithoutWaitingForEvent() throws Exception {
        createRecords(2);
        byte[] value = ByteBuffer.allocate(Long.BYTES).putLong(12_345).array();
        assertStatus(201, post(events("a") + "?key=ann", BodyPublishers.ofByteArray(value)));
        long segment = RoutingKeyHash.position("ann") < 0.5 ? 0 : 1;
        Map<Long, Long> offsets = Map.of(segment, (long) EventFrames.HEADER_BYTES, 1 - segment, -1L);

        assertThat(subscribe(StreamCursor.of(new StreamCut(new StreamName(scope, "a"), offsets))
                        .toString()))
                .containsExactly("error 400");
    }

    @Test
    void resumesAfterTruncation() throws Exception {
        createRecords(1);
        publish("ann", "1\n2\n3");
        long size = EventFrames.HEADER_BYTES
                + 1
                + new RecordTrailer(false, 0, ByteBuffer.allocate(3), List.of()).encode().length;
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.administration()
                    .truncate(new StreamCut(new StreamName(scope, "a"), Map.of(0L, size)))
                    .blockingAwait();
        }

        assertThat(readAll("key=ann", at(2 * size))).containsExactly("3");
        assertThat(readAll("key=ann", at(size))).containsExactly("2", "3");
    }

    private String at(long offset) {
        return StreamCursor.of(new StreamCut(new StreamName(scope, "a"), Map.of(0L, offset)))
                .toString();
    }

    private HttpResponse<String> read(String from) throws Exception {
        return HTTP.send(request(events("a") + "?key=ann&from=" + from).build(), BodyHandlers.ofString());
    }

    private void createRecords(int segments) throws Exception {
        JsonObject policy = JsonObject.of("type", "FIXED_NUM_SEGMENTS", "minSegments", segments);
        JsonObject stream = JsonObject.of("streamName", "a", "format", "RECORDS", "scalingPolicy", policy);
        assertStatus(201, post("/v1/scopes/" + scope + "/streams", stream.encode()));
    }

    private void publish(String key, String lines) throws Exception {
        assertStatus(
                201,
                post(
                        events("a") + "?key=" + key,
                        BodyPublishers.ofString(lines),
                        "Content-Type",
                        "application/x-ndjson"));
    }

    private void fill(String key, int megabytes) throws Exception {
        for (int i = 0; i < megabytes; i++) {
            publish(key, (FILLER + "\n").repeat(10));
        }
    }

    private List<String> readAll(String query, String from) throws Exception {
        List<String> texts = new ArrayList<>();
        JsonObject page = JsonObject.of("next", from);
        do {
            page = get(events("a") + "?" + query + "&from=" + page.getString("next"));
            page.getJsonArray("events").forEach(event -> texts.add(((JsonObject) event).getString("text", "binary")));
        } while (!page.getBoolean("caughtUp"));
        return texts;
    }

    /** Returns Ann's stored events, followed by the error if there is one. */
    private List<String> subscribe(String from) throws Exception {
        List<String> texts = new ArrayList<>();
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(message("subscribe", "s")
                    .put("stream", scope + "/a")
                    .put("key", "ann")
                    .put("from", from)
                    .put("positions", "event")
                    .put("caughtUp", true)
                    .put("permits", 100));
            for (JsonObject next = peer.nextJson(); !next.getString("op").equals("caughtUp"); next = peer.nextJson()) {
                if (next.getString("op").equals("error")) {
                    texts.add("error " + next.getInteger("status"));
                    break;
                } else if (next.getString("op").equals("event")) {
                    texts.add(next.getString("text", "binary"));
                }
            }
        }
        return texts;
    }
}
