/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamName;
import io.headrace.formats.ReadPositionFormat;
import io.headrace.formats.StreamCursor;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests shared reads, compact positions and filters against a real server. */
final class SubscriptionTest extends GatewayTest {
    private static final int KEYS = 500;

    @Test
    @Tag("long")
    void resumesOnEveryProtocolAtOneThousandSegmentsAfterRestart() throws Exception {
        createStream("a", 1_000);
        write(0, 1_000);
        List<String> received = new ArrayList<>();
        String position;
        try (Subscriber first = new Subscriber("earliest")) {
            received.addAll(first.take(400));
            position = first.position();
        }
        assertThat(position).hasSizeLessThan(4_000);
        server.pause();
        server.resume();

        JsonObject page = get(events("a") + "?positions=batch&limit=200&from=" + position);
        assertThat(page.getJsonArray("events").encode()).hasSizeLessThan(200 * 60);
        received.addAll(texts(page));
        var request = request(events("a"))
                .header("Accept", "text/event-stream")
                .header("Last-Event-ID", page.getString("next"));
        try (Stream<String> body =
                HTTP.send(request.build(), BodyHandlers.ofLines()).body()) {
            for (var lines = body.iterator(); received.size() < 700; ) {
                String line = lines.next();
                if (line.startsWith("id: ")) {
                    position = line.substring("id: ".length());
                } else if (line.startsWith("data: ")) {
                    received.add(line.substring("data: ".length()));
                }
            }
        }
        try (Subscriber last = new Subscriber(position)) {
            received.addAll(last.takeUntil("caughtUp"));
        }
        assertOnceInKeyOrder(received, 1_000);
    }

    @Test
    void followsScalingOnSharedReadAndAcrossReconnects() throws Exception {
        createStream("a", 2);
        List<String> reconnecting = new ArrayList<>();
        try (Subscriber steady = new Subscriber("latest")) {
            assertThat(steady.takeUntil("caughtUp")).isEmpty();
            String position = steady.position();
            int written = 0;
            for (int segments : List.of(5, 3, 4)) {
                write(written, written + 600);
                written += 600;
                try (Subscriber brief = new Subscriber(position)) {
                    assertThat(post("/v1/scopes/" + scope + "/streams/a/scale", "{\"segments\":" + segments + "}")
                                    .statusCode())
                            .isLessThan(300);
                    write(written, written + 600);
                    written += 600;
                    reconnecting.addAll(brief.take(1_000));
                    position = brief.position();
                }
            }
            seal("a");
            assertOnceInKeyOrder(steady.takeUntil("ended"), written);
            try (Subscriber last = new Subscriber(position)) {
                reconnecting.addAll(last.takeUntil("ended"));
            }
            assertOnceInKeyOrder(reconnecting, written);
        }
    }

    @Test
    void readsTailOnceForManySubscriptions() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int i = 0; i < 50; i++) {
                peer.send(message("subscribe", "s" + i)
                                .put("positions", "event")
                                .put("stream", scope + "/a")
                                .put("permits", 1))
                        .next();
            }
            long before = bytesRead();
            assertStatus(201, post(events("a"), "x".repeat(50_000)));
            for (int i = 0; i < 50; i++) {
                assertThat(peer.nextJson().getString("text")).hasSize(50_000);
            }
            assertThat(bytesRead() - before).isLessThan(10 * 50_000);
        }
    }

    @Test
    void filtersRecordsByKeyAndHeader() throws Exception {
        assertStatus(201, post("/v1/scopes/" + scope + "/streams", """
                {"streamName": "a", "format": "RECORDS", "scalingPolicy": {"type": "FIXED_NUM_SEGMENTS", "minSegments": 1}}"""));
        String large = "x".repeat(400_000);
        writeEnvelopes("""
                {"text":"1","key":"k","headers":[{"name":"h","text":"a=b"}]}
                {"text":"%s","key":"other"}
                {"text":"3","key":"other","headers":[{"name":"h"}]}
                {"text":"%s","key":"k"}
                {"text":"5"}""".formatted(large, large));
        assertThat(texts(get(events("a") + "?header=h"))).containsExactly("1", "3");
        assertThat(texts(get(events("a") + "?header=h=a=b"))).containsExactly("1");
        assertThat(texts(get(events("a") + "?keyPrefix=ot"))).containsExactly(large, "3");
        assertThat(texts(get(events("a") + "?keyPrefixBase64=b3Ro&header=h"))).containsExactly("3");
        assertThat(texts(get(events("a") + "?keyPrefix="))).hasSize(4);
        assertThat(texts(get(events("a") + "?keyPrefix=others"))).isEmpty();
        assertThat(texts(get(events("a") + "?key=ot"))).isEmpty();
        assertStatus(400, HTTP.send(request(events("a") + "?key=k&keyPrefix=k").build(), BodyHandlers.ofString()));
        try (Subscriber subscriber = new Subscriber(JsonObject.of("from", "earliest", "keyPrefix", "other"))) {
            assertThat(subscriber.takeUntil("caughtUp")).containsExactly(large, "3");
        }
        JsonObject first = get(events("a") + "?key=k&limit=1");
        assertThat(first.getBoolean("caughtUp")).isFalse();
        JsonObject second = get(events("a") + "?key=k&from=" + first.getString("next"));
        assertThat(texts(second)).containsExactly(large);
        assertThat(second.getBoolean("caughtUp")).isTrue();
        try (Subscriber subscriber = new Subscriber(JsonObject.of("from", "earliest", "key", "k"))) {
            assertThat(subscriber.takeUntil("caughtUp")).containsExactly("1", large);
            assertThat(subscriber.position()).isEqualTo(second.getString("next"));
        }
    }

    @Test
    void rejectsForeignAndForgedPositionsAndFilterWithoutRecords() throws Exception {
        createStream("a", 1);
        createStream("b", 1);
        write(0, 10);
        assertStatus(201, post(events("b"), "x"));
        StreamCursor inside =
                StreamCursor.parse(new StreamName(scope, "a"), get(events("a")).getString("next"));
        StreamCursor beyond = inside.copy();
        inside.setOffsetAt(0, 7);
        beyond.setOffsetAt(0, 1_000_000);
        for (StreamCursor forged : List.of(inside, beyond)) {
            for (String from : List.of(forged.toString(), ReadPositionFormat.format(forged.toCut()))) {
                String query = "?from=" + URLEncoder.encode(from, StandardCharsets.UTF_8);
                assertStatus(400, HTTP.send(request(events("a") + query).build(), BodyHandlers.ofString()));
            }
        }
        for (JsonObject invalid : List.of(
                JsonObject.of("key", "k"),
                JsonObject.of("from", get(events("b")).getString("next")),
                JsonObject.of("from", inside.toString()),
                JsonObject.of("from", beyond.toString()))) {
            try (Subscriber subscriber = new Subscriber(invalid)) {
                assertThat(subscriber.takeUntil("error")).isEmpty();
                assertThat(subscriber.latest.getInteger("status"))
                        .as("%s", subscriber.latest)
                        .isEqualTo(400);
            }
        }
    }

    private void write(int from, int to) throws Exception {
        writeEnvelopes(IntStream.range(from, to)
                .mapToObj(i -> JsonObject.of("key", "k" + i % KEYS, "text", Integer.toString(i))
                        .encode())
                .collect(Collectors.joining("\n")));
    }

    private void writeEnvelopes(String lines) throws Exception {
        assertStatus(
                201,
                post(
                        events("a") + "?envelope=json",
                        BodyPublishers.ofString(lines),
                        "Content-Type",
                        "application/x-ndjson"));
    }

    private static List<String> texts(JsonObject page) {
        return page.getJsonArray("events").stream()
                .map(event -> ((JsonObject) event).getString("text"))
                .toList();
    }

    private static void assertOnceInKeyOrder(List<String> received, int count) {
        assertThat(received).hasSize(count).doesNotHaveDuplicates();
        assertThat(received.stream()
                        .map(Integer::valueOf)
                        .collect(Collectors.groupingBy(i -> i % KEYS))
                        .values())
                .allSatisfy(ofKey -> assertThat(ofKey).isSorted());
    }

    /** A version 2 subscriber of stream {@code a}. */
    private final class Subscriber implements AutoCloseable {
        private final TestWebSocketPeer peer = new TestWebSocketPeer(true, "headrace.json.v2");
        private final Deque<JsonObject> batch = new ArrayDeque<>();
        private JsonObject latest = JsonObject.of("op", "");
        private @Nullable StreamCursor cursor;

        Subscriber(String from) {
            this(JsonObject.of("from", from));
        }

        Subscriber(JsonObject options) {
            peer.send(message("subscribe", "s")
                    .put("stream", scope + "/a")
                    .put("permits", 1_000_000)
                    .put("caughtUp", true)
                    .mergeIn(options));
        }

        String position() {
            return String.valueOf(cursor);
        }

        List<String> take(int count) throws InterruptedException {
            List<String> texts = new ArrayList<>();
            while (texts.size() < count) {
                step(texts);
            }
            return texts;
        }

        List<String> takeUntil(String op) throws InterruptedException {
            List<String> texts = new ArrayList<>();
            while (!latest.getString("op").equals(op)) {
                step(texts);
            }
            return texts;
        }

        private void step(List<String> texts) throws InterruptedException {
            assertThat(latest.getString("op")).as("%s", latest).isNotEqualTo("error");
            JsonObject event = batch.poll();
            if (event != null) {
                StreamCursor current = Objects.requireNonNull(cursor);
                current.setOffsetAt(
                        current.indexOf(event.getLong("segment")), event.getLong("offset") + event.getLong("size"));
                texts.add(event.getString("text"));
                return;
            }
            latest = peer.nextJson();
            if (latest.containsKey("position")) {
                cursor = StreamCursor.parse(new StreamName(scope, "a"), latest.getString("position"));
            } else if (latest.containsKey("events")) {
                latest.getJsonArray("events").forEach(element -> batch.add((JsonObject) element));
            }
        }

        @Override
        public void close() {
            peer.close();
        }
    }
}
