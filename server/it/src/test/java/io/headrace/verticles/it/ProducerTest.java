/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that sequenced events are stored exactly once across reconnects, scaling and server restarts. */
@Tag("long")
final class ProducerTest extends GatewayTest {
    private static final int KEYS = 5;

    private JsonObject publish(String producer, int sequence) {
        return message("publish", "p" + sequence)
                .put("stream", scope + "/a")
                .put("key", "key-" + sequence % KEYS)
                .put("text", producer + "/" + sequence)
                .put("producer", producer)
                .put("sequence", sequence);
    }

    private JsonObject queryProducer(String producer) {
        return message("producer", "o").put("stream", scope + "/a").put("producer", producer);
    }

    private static int lastSequence(JsonObject response) {
        assertThat(response.getString("op")).as(response.encode()).isEqualTo("producer");
        return response.getInteger("last");
    }

    private static JsonObject published(int sequence) {
        return message("published", "p" + sequence).put("sequence", sequence);
    }

    private static JsonObject duplicate(int sequence) {
        return published(sequence).put("duplicate", true);
    }

    /** Returns a producer's stored sequence numbers, after verifying their per-key order. */
    private List<Integer> stored(String producer) throws Exception {
        List<String> texts = get(events("a") + "?limit=1000").getJsonArray("events").stream()
                .map(event -> ((JsonObject) event).getString("text"))
                .filter(text -> text.startsWith(producer + "/"))
                .toList();
        List<Integer> numbers = texts.stream()
                .map(text -> Integer.parseInt(text.substring(producer.length() + 1)))
                .toList();
        for (int key = 0; key < KEYS; key++) {
            int residue = key;
            assertThat(numbers.stream().filter(number -> number % KEYS == residue))
                    .isSorted();
        }
        return numbers.stream().sorted().toList();
    }

    private static List<Integer> upTo(int last) {
        return IntStream.rangeClosed(1, last).boxed().toList();
    }

    @Test
    void acceptsAnyNumberOfEphemeralProducersOnOneSocket() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int i = 0; i < 70; i++) {
                assertThat(peer.send(publish("_p" + i, 1)).nextJson()).isEqualTo(published(1));
            }
            assertThat(peer.send(publish("_p0", 1)).nextJson()).isEqualTo(duplicate(1));
            assertThat(peer.send(publish("_p0", 2)).nextJson()).isEqualTo(published(2));
        }
    }

    @Test
    void acknowledgesDuplicatesAndReportsGaps() throws Exception {
        createStream("a", 3);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertThat(lastSequence(peer.send(queryProducer("p-1")).nextJson())).isZero();
            assertThat(peer.send(publish("p-1", 1)).nextJson()).isEqualTo(published(1));
            assertThat(peer.send(publish("p-1", 2)).nextJson()).isEqualTo(published(2));
            assertThat(peer.send(publish("p-1", 1)).nextJson()).isEqualTo(duplicate(1));
            JsonObject gap = peer.send(publish("p-1", 4)).nextJson();
            assertThat(gap.getString("op")).isEqualTo("error");
            assertThat(gap.getInteger("status")).isEqualTo(409);
            assertThat(gap.getString("field")).isEqualTo("sequence");
            assertThat(gap.getInteger("last")).isEqualTo(2);
            assertThat(gap.getString("detail")).contains("expected sequence number 3, got 4");
            assertThat(peer.send(publish("p-1", 3)).nextJson()).isEqualTo(published(3));
            assertThat(lastSequence(peer.send(queryProducer("p-1")).nextJson())).isEqualTo(3);
            for (JsonObject wrong : List.of(
                    publish("p-1", 4).put("sequence", 0),
                    publish("p-1", 4).put("sequence", 1L << 53),
                    publish("p-1", 4).put("sequence", "4"),
                    publish("no name", 1),
                    queryProducer("").put("id", "p4"))) {
                assertThat(peer.send(wrong).nextJson().getInteger("status"))
                        .as(wrong.encode())
                        .isEqualTo(400);
            }
            JsonObject withoutProducer = publish("p-1", 4);
            withoutProducer.remove("producer");
            assertThat(peer.send(withoutProducer).nextJson().getInteger("status"))
                    .isEqualTo(400);
        }
        assertThat(stored("p-1")).isEqualTo(upTo(3));
    }

    @Test
    void deduplicatesAcrossReconnects() throws Exception {
        createStream("a", 3);
        Random random = new Random(5);
        int acknowledged = 0;
        while (acknowledged < 300) {
            try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
                int last = lastSequence(peer.send(queryProducer("p-1")).nextJson());
                assertThat(last).isGreaterThanOrEqualTo(acknowledged);
                // Resend from the last acknowledgement, as a real peer would.
                for (int sequence = acknowledged + 1; sequence <= Math.min(300, acknowledged + 60); sequence++) {
                    peer.send(publish("p-1", sequence));
                }
                for (int responses = random.nextInt(60); responses > 0 && acknowledged < 300; responses--) {
                    JsonObject response = peer.nextJson();
                    assertThat(response.getString("op")).as(response.encode()).isEqualTo("published");
                    acknowledged++;
                    assertThat(response.getInteger("sequence")).isEqualTo(acknowledged);
                }
            }
        }
        assertThat(stored("p-1")).isEqualTo(upTo(300));
    }

    @Test
    void deduplicatesAcrossServerRestart() throws Exception {
        createStream("a", 2);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int sequence = 1; sequence <= 100; sequence++) {
                peer.send(publish("p-1", sequence));
            }
            for (int sequence = 1; sequence <= 50; sequence++) {
                assertThat(peer.nextJson()).isEqualTo(published(sequence));
            }
        }
        server.pause();
        server.resume();
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            int last = lastSequence(peer.send(queryProducer("p-1")).nextJson());
            assertThat(last).isBetween(50, 100);
            for (int sequence = 1; sequence <= 120; sequence++) {
                JsonObject response = peer.send(publish("p-1", sequence)).nextJson();
                assertThat(response).isEqualTo(sequence <= last ? duplicate(sequence) : published(sequence));
            }
        }
        assertThat(stored("p-1")).isEqualTo(upTo(120));
    }

    @Test
    void deduplicatesAcrossScaling() throws Exception {
        createStream("a", 2);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int sequence = 1; sequence <= 200; sequence++) {
                peer.send(publish("p-1", sequence));
                if (sequence == 40 || sequence == 120) {
                    scale(sequence == 40 ? 5 : 1);
                }
            }
            for (int sequence = 1; sequence <= 200; sequence++) {
                assertThat(peer.nextJson()).isEqualTo(published(sequence));
            }
        }
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int sequence = 1; sequence <= 200; sequence++) {
                assertThat(peer.send(publish("p-1", sequence)).nextJson()).isEqualTo(duplicate(sequence));
            }
        }
        assertThat(stored("p-1")).isEqualTo(upTo(200));
    }

    private void scale(int segments) throws Exception {
        JsonObject body = new JsonObject()
                .put(
                        "scalingPolicy",
                        new JsonObject().put("type", "FIXED_NUM_SEGMENTS").put("minSegments", segments));
        assertStatus(
                200,
                HTTP.send(
                        request("/v1/scopes/" + scope + "/streams/a")
                                .PUT(BodyPublishers.ofString(body.encode()))
                                .build(),
                        BodyHandlers.ofString()));
    }

    @Test
    void transfersProducerToNewerConnection() throws Exception {
        createStream("a", 3);
        try (TestWebSocketPeer first = new TestWebSocketPeer();
                TestWebSocketPeer second = new TestWebSocketPeer()) {
            // The connections may be on different event loops, so establish which one is older.
            // The takeover may precede all other events, which leaves only this one to duplicate.
            assertThat(first.send(publish("p-1", 1)).nextJson()).isEqualTo(published(1));
            for (int sequence = 2; sequence <= 41; sequence++) {
                first.send(publish("p-1", sequence));
            }
            int last = lastSequence(second.send(queryProducer("p-1")).nextJson());
            // Earlier events are acknowledged and later ones rejected. The rejections may arrive first.
            int acknowledged = 1;
            for (int i = 0; i < 40; i++) {
                JsonObject response = first.nextJson();
                if (!response.containsKey("status")) {
                    acknowledged++;
                    assertThat(response).isEqualTo(published(acknowledged));
                } else {
                    assertThat(response.getInteger("status"))
                            .as(response.encode())
                            .isEqualTo(409);
                }
            }
            assertThat(acknowledged).isEqualTo(last);
            JsonObject rejected = first.send(publish("p-1", last + 1)).nextJson();
            assertThat(rejected.getInteger("status")).isEqualTo(409);
            assertThat(rejected.getString("detail")).contains("taken over");
            assertThat(first.send(queryProducer("p-1")).nextJson().getInteger("status"))
                    .isEqualTo(409);
            assertThat(second.send(publish("p-1", last)).nextJson()).isEqualTo(duplicate(last));
            assertThat(second.send(publish("p-1", last + 1)).nextJson()).isEqualTo(published(last + 1));
            assertThat(stored("p-1")).isEqualTo(upTo(last + 1));
        }
    }

    @Test
    void deduplicatesConcurrentProducers() throws Exception {
        createStream("a", 4);
        try (TestWebSocketPeer first = new TestWebSocketPeer();
                TestWebSocketPeer second = new TestWebSocketPeer()) {
            for (int sequence = 1; sequence <= 100; sequence++) {
                // Send each duplicate while the original is still in flight.
                for (int times = 0; times < 2; times++) {
                    first.send(publish("p-1", sequence)).send(publish("p-2", sequence));
                    second.send(publish("p-3", sequence)).send(publish("p-4", sequence));
                }
            }
            for (TestWebSocketPeer peer : List.of(first, second)) {
                int duplicates = 0;
                for (int i = 0; i < 400; i++) {
                    JsonObject response = peer.nextJson();
                    assertThat(response.getString("op")).as(response.encode()).isEqualTo("published");
                    duplicates += response.getBoolean("duplicate", false) ? 1 : 0;
                }
                assertThat(duplicates).isEqualTo(200);
            }
        }
        for (String producer : List.of("p-1", "p-2", "p-3", "p-4")) {
            assertThat(stored(producer)).isEqualTo(upTo(100));
        }
    }
}
