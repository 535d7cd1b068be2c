/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests reads and groups that start at or near the tail of a stream. */
final class TailStartTest extends GatewayTest {
    private void publish(String key, int first, int count) throws Exception {
        String lines = IntStream.range(first, first + count)
                .mapToObj(i -> i + " ".repeat(100) + "\n")
                .collect(Collectors.joining());
        assertStatus(
                201,
                post(
                        events("a") + "?key=" + key,
                        BodyPublishers.ofString(lines),
                        "Content-Type",
                        "application/x-ndjson"));
    }

    private static int number(Object event) {
        return Integer.parseInt(((JsonObject) event).getString("text").trim());
    }

    private List<Integer> read(String query) throws Exception {
        return get(events("a") + "?" + query).getJsonArray("events").stream()
                .map(TailStartTest::number)
                .toList();
    }

    private static long awaitNextSecond() {
        long next = (System.currentTimeMillis() / 1000 + 1) * 1000;
        eventually(() -> System.currentTimeMillis() >= next);
        return next;
    }

    @Test
    void findsLastEventsByReceiveTime() throws Exception {
        createStream("a", 2);
        assertThat(read("from=last:5")).isEmpty();
        publish("a", 0, 300);
        long boundary = awaitNextSecond();
        publish("1", 300, 1);
        awaitNextSecond();
        publish("a", 301, 1);

        assertThat(read("from=last:4")).containsExactly(298, 299, 300, 301);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(message("subscribe", "s")
                            .put("positions", "event")
                            .put("stream", scope + "/a")
                            .put("from", "last:4")
                            .put("permits", 4))
                    .next();
            for (int i = 298; i <= 301; i++) {
                assertThat(number(peer.nextJson())).isEqualTo(i);
            }
        }
        assertThat(read("from=last:1000")).hasSize(302).isSorted();
        JsonObject page = get(events("a") + "?from=last:3&received=true");
        assertThat(page.getBoolean("caughtUp")).isTrue();
        assertThat(page.getJsonArray("events").stream()
                        .map(event -> ((JsonObject) event).getLong("received") >= boundary))
                .containsExactly(false, true, true);
        assertThat(read("from=earliest&received=true&limit=2")).hasSize(2);
        publish("a", 302, 1);
        assertThat(read("from=" + page.getString("next"))).containsExactly(302);
    }

    @Test
    void findsLastEventsAcrossScaling() throws Exception {
        createStream("a", 1);
        for (int round = 0; round < 3; round++) {
            publish("a", 10 * round, 10);
            assertStatus(200, post("/v1/scopes/" + scope + "/streams/a/scale", "{\"segments\":" + (round + 2) + "}"));
        }
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(message("subscribe", "s")
                    .put("positions", "event")
                    .put("stream", scope + "/a")
                    .put("from", "last:12")
                    .put("permits", 99));
            assertThat(peer.nextJson().getString("position")).startsWith("position:");
            publish("a", 30, 1);
            for (int i = 18; i <= 30; i++) {
                assertThat(number(peer.nextJson())).isEqualTo(i);
            }
        }
        seal("a");
        for (int count : List.of(1, 5, 11, 25)) {
            assertThat(read("from=last:" + count))
                    .isEqualTo(IntStream.range(31 - count, 31).boxed().toList());
        }
    }

    @Test
    void readsOnlyTheEndOfLongStream() throws Exception {
        createStream("a", 1);
        for (int i = 0; i < 8; i++) {
            publish("a", 9_000 * i, 9_000);
        }
        long before = bytesRead();
        assertThat(read("from=last:2")).containsExactly(71_998, 71_999);
        assertThat(bytesRead() - before).isLessThan(4L << 20);
    }

    @Test
    void countsOnlyEventsThatMatchFilter() throws Exception {
        assertStatus(
                201,
                post(
                        "/v1/scopes/" + scope + "/streams",
                        JsonObject.of(
                                        "streamName",
                                        "a",
                                        "format",
                                        "RECORDS",
                                        "scalingPolicy",
                                        JsonObject.of("type", "FIXED_NUM_SEGMENTS", "minSegments", 1))
                                .encode()));
        publish("a", 0, 5);
        publish("b", 5, 200);
        assertThat(read("from=last:2&key=a")).containsExactly(3, 4);
    }

    @Test
    void rejectsInvalidCount() throws Exception {
        for (String count : List.of("0", "1001", "", "-1", "99999999999")) {
            assertStatus(
                    400, HTTP.send(request(events("a") + "?from=last:" + count).build(), BodyHandlers.ofString()));
        }
    }

    @Test
    void startsOnlyNewGroupAtTail() throws Exception {
        createStream("a", 2);
        publish("a", 0, 3);
        JsonObject join = message("join", "g")
                .put("group", scope + "/g")
                .put("reader", "r")
                .put("streams", JsonArray.of(scope + "/a"))
                .put("from", "latest")
                .put("permits", 1);
        for (int round = 0; round < 2; round++) {
            try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
                assertThat(peer.send(join).nextJson().getString("op")).isEqualTo("joined");
                publish("a", 3 + round, 1);
                assertThat(number(peer.nextJson())).isEqualTo(3);
            }
        }
    }
}
