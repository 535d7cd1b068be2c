/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.DeadLetter;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.admin.DeadLetterStream;
import io.headrace.client.admin.ReplayOptions;
import io.headrace.client.admin.StreamLag;
import io.headrace.testkit.net.FaultProxy;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests WebSocket reader group members, alone and together with reactive client readers. */
@Tag("long")
final class SocketGroupTest extends GatewayTest {
    private static final int KEYS = 7;

    private HeadraceClient client;
    private StreamName stream;
    private ReaderGroup group;

    @BeforeEach
    void connect() {
        client = HeadraceClient.connect(server.controller());
        stream = new StreamName(scope, "a");
        group = client.readerGroups(scope).group("g");
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    private void createGroup() {
        client.readerGroups(scope)
                .create(
                        "g",
                        ReaderGroupConfiguration.of(stream)
                                .withCheckpointInterval(Duration.ofMillis(300))
                                .withRefreshInterval(Duration.ofMillis(100)))
                .ignoreElement()
                .blockingAwait();
    }

    private void write(int from, int to) {
        client.writer(stream, Serializers.utf8())
                .writeAll(
                        Flowable.range(from, to - from).map(i -> Integer.toString(i)),
                        text -> "key-" + Integer.parseInt(text) % KEYS)
                .blockingAwait();
    }

    private JsonObject join(String reader, int permits) {
        return message("join", "g")
                .put("group", scope + "/g")
                .put("reader", reader)
                .put("permits", permits);
    }

    private static void assertJoined(TestWebSocketPeer peer) throws InterruptedException {
        JsonObject response = peer.nextJson();
        assertThat(response.getString("op")).as(response.encode()).isEqualTo("joined");
    }

    private static JsonObject acknowledge(JsonObject event) {
        return message("ack", "g").put("delivery", event.getString("delivery")).put("cumulative", true);
    }

    private static int number(JsonObject event) {
        assertThat(event.getString("op")).as(event.encode()).isEqualTo("event");
        return Integer.parseInt(event.getString("text"));
    }

    private static List<Integer> numbers(int to) {
        return IntStream.range(0, to).boxed().toList();
    }

    @Test
    void resumesAfterLastAcknowledgedEvent() throws Exception {
        createStream("a", 2);
        write(0, 100);
        List<Integer> done = new ArrayList<>();
        try (TestWebSocketPeer first = new TestWebSocketPeer()) {
            // Joining creates the group.
            first.send(join("r", 100).put("keyOrder", false).put("streams", new JsonArray().add(stream.toString())));
            assertJoined(first);
            JsonObject last = new JsonObject();
            for (int i = 0; i < 60; i++) {
                JsonObject event = first.nextJson();
                assertThat(event.getString("stream")).isEqualTo(stream.toString());
                if (i < 40) {
                    done.add(number(event));
                    last = event;
                }
            }
            first.send(acknowledge(last));
            // An already acknowledged delivery is rejected.
            first.send(acknowledge(last));
            JsonObject rejected = first.nextJson();
            while (!rejected.getString("op").equals("error")) {
                rejected = first.nextJson();
            }
            assertThat(rejected.getInteger("status")).isEqualTo(400);
            assertThat(rejected.getString("field")).isEqualTo("delivery");
        }
        // Rejoin under the same name before the segments are reassigned.
        try (TestWebSocketPeer second = new TestWebSocketPeer()) {
            second.send(join("r", 60).put("keyOrder", false));
            assertJoined(second);
            JsonObject last = new JsonObject();
            for (int i = 0; i < 60; i++) {
                last = second.nextJson();
                done.add(number(last));
            }
            second.send(acknowledge(last));
            second.send(message("unsubscribe", "g"));
            assertThat(second.nextJson()).isEqualTo(message("ended", "g"));
            eventually(() -> group.readers().blockingGet().isEmpty());
        }
        assertThat(done.stream().sorted().toList()).isEqualTo(numbers(100));
    }

    /** Otherwise, an event that every consumer fails on would go unnoticed. */
    @Test
    void retainsUnacknowledgedEventsAsUnread() throws Exception {
        createStream("a", 1);
        write(0, 3);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(join("r", 3).put("streams", new JsonArray().add(stream.toString())));
            assertJoined(peer);
            peer.send(acknowledge(peer.nextJson()));
            number(peer.nextJson());
            peer.send(message("unsubscribe", "g"));
            while (!peer.nextJson().equals(message("ended", "g"))) {
                // Skip events that were already in flight.
            }
        }
        eventually(() -> group.readers().blockingGet().isEmpty());
        assertThat(group.lag().blockingGet().values())
                .extracting(StreamLag::bytes)
                .containsExactly(18L);
        String unreadMetric = "headrace_reader_group_unread_bytes{group=\"" + scope + "/g\"} 18.0\n";
        String lagMetric = "headrace_reader_group_lag_seconds{group=\"" + scope + "/g\"} ";
        eventually(() -> {
            String metrics = HTTP.sendAsync(request("/metrics").build(), BodyHandlers.ofString())
                    .join()
                    .body();
            return metrics.contains(unreadMetric) && metrics.contains(lagMetric);
        });
        assertThat(group.configuration().blockingGet().retention()).isEqualTo(Retention.BY_CHECKPOINT);
    }

    @Test
    void reportsTruncationOnce() throws Exception {
        createStream("a", 2);
        createGroup();
        for (int i = 0; i < 3; i++) {
            write(10 * i, 10 * i + 10);
            scale();
        }
        client.administration()
                .truncate(client.administration().tail(stream).blockingGet())
                .blockingAwait();
        write(30, 31);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(join("r", 10));
            assertJoined(peer);
            JsonObject missing = peer.nextJson();
            assertThat(missing.getInteger("status")).as(missing.encode()).isEqualTo(410);
            assertThat(missing.getString("detail"))
                    .contains("events in " + stream + " were deleted before they were read", "join again");
            peer.send(join("r", 10));
            assertJoined(peer);
            assertThat(number(peer.nextJson())).isEqualTo(30);
        }
    }

    /** A reader that has just left may still be registered in the group. */
    @Test
    void allowsImmediateRejoin() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 10);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            for (int i = 0; i < 10; i++) {
                peer.send(join("r", 1));
                assertJoined(peer);
                JsonObject event = peer.nextJson();
                assertThat(number(event)).isEqualTo(i);
                peer.send(acknowledge(event));
                peer.send(message("unsubscribe", "g"));
                assertThat(peer.nextJson()).isEqualTo(message("ended", "g"));
            }
        }
    }

    @Test
    void rejectsInvalidRequests() throws Exception {
        createStream("a", 1);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            JsonObject missing = peer.send(join("r", 1)).nextJson();
            assertThat(missing.getInteger("status")).as(missing.encode()).isEqualTo(404);
            createGroup();
            peer.send(join("no name", 1));
            assertThat(peer.nextJson().getInteger("status")).isEqualTo(400);
            peer.send(join("r", 1).put("group", "nowhere"));
            assertThat(peer.nextJson().getString("field")).isEqualTo("group");
            for (Map.Entry<String, Object> invalid : Map.<String, Object>of(
                            "sessionTimeout", 1, "maxAttempts", 0, "onFailure", "retry", "deadLetterStream", "a/b")
                    .entrySet()) {
                peer.send(join("r", 1).put(invalid.getKey(), invalid.getValue()));
                assertThat(peer.nextJson().getString("field")).isEqualTo(invalid.getKey());
            }
            peer.send(acknowledge(new JsonObject().put("delivery", "unknown")));
            assertThat(peer.nextJson().getString("field")).isEqualTo("id");
        }
    }

    @Test
    void sharesOneSegmentBetweenSocketsAndHttpWorkersInKeyOrder() throws Exception {
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(1))
                .blockingGet();
        createGroup();
        write(0, 2 * KEYS);
        try (TestWebSocketPeer first = new TestWebSocketPeer();
                TestWebSocketPeer second = new TestWebSocketPeer()) {
            assertJoined(first.send(join("first", 1)));
            JsonObject held = first.nextJson();
            String fetched =
                    post("/v1/scopes/" + scope + "/readergroups/g/fetch", "{}").body();
            assertThat(new JsonObject(fetched)
                            .getJsonArray("events")
                            .getJsonObject(0)
                            .getString("text"))
                    .isEqualTo("1");
            assertJoined(second.send(join("second", 100)));
            for (int i = 2; i < KEYS; i++) {
                assertThat(number(second.nextJson())).isEqualTo(i);
            }

            first.send(answer("ack", held));

            assertThat(number(second.nextJson())).isEqualTo(KEYS);
            assertThat(group.readers().blockingGet()).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void skipsEventThatKeepsCrashingReader(boolean hasOtherReader) throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 2);
        JsonObject join = join("r", 1).put("maxAttempts", 2).put("onFailure", "skip");
        try (TestWebSocketPeer other = new TestWebSocketPeer()) {
            if (hasOtherReader) {
                assertJoined(other.send(join.copy().put("reader", "other").put("permits", 0)));
            }
            int crashes = -1;
            for (int received = 0; received == 0; crashes++) {
                assertThat(crashes).isLessThan(4);
                try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
                    assertJoined(peer.send(join));
                    received = number(peer.nextJson());
                    assertThat(peer.send(message("unsubscribe", "g")).nextJson())
                            .isEqualTo(message("ended", "g"));
                }
            }
            assertThat(crashes).isGreaterThan(2);
        }
    }

    @Test
    void replacesMemberWithSameName() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 2);
        try (TestWebSocketPeer older = new TestWebSocketPeer();
                TestWebSocketPeer newer = new TestWebSocketPeer()) {
            assertJoined(older.send(join("r", 1)));
            JsonObject first = older.nextJson();
            assertJoined(newer.send(join("r", 1)));
            assertThat(number(newer.nextJson())).isZero();
            assertError(older, 409, "was replaced by another reader with the same name");
            assertError(newer.send(answer("ack", first)), 400, "does not belong to this membership");
        }
    }

    @Test
    void replacesMemberOfHalfOpenConnection() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 1);
        try (FaultProxy network = FaultProxy.to(server.http().getPort());
                TestWebSocketPeer lost = connectThrough(network);
                TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(lost.send(join("r", 1).put("sessionTimeout", 600)));
            number(lost.nextJson());
            network.blackhole();
            assertJoined(peer.send(join("r", 1).put("sessionTimeout", 600)));
            assertThat(number(peer.nextJson())).isZero();
        }
    }

    /** The idle member sends nothing but pongs. */
    @Test
    void removesSilentMemberButKeepsIdleMember() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 1);
        try (FaultProxy network = FaultProxy.to(server.http().getPort());
                TestWebSocketPeer silent = connectThrough(network);
                TestWebSocketPeer idle = new TestWebSocketPeer()) {
            assertJoined(silent.send(join("silent", 1).put("sessionTimeout", 4)));
            number(silent.nextJson());
            assertJoined(idle.send(join("idle", 1).put("sessionTimeout", 4)));
            network.hold(FaultProxy.Direction.TO_SERVER);
            assertError(silent, 408, "silent for 4 seconds");
            assertThat(number(idle.nextJson())).isZero();
            assertThat(idle.send(message("ping", "h")).nextJson()).isEqualTo(message("pong", "h"));
        }
    }

    @Test
    void reportsMemberThatStalls() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 2);
        String path = "/v1/scopes/" + scope + "/readergroups/g";
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(peer.send(join("r", 1)));
            number(peer.nextJson());
            JsonObject report = get(path + "/lag");
            assertThat(report.getJsonArray("members").getJsonObject(0).getLong("lastHeartbeat"))
                    .isPositive();
            assertThat(report.getJsonArray("segments").getJsonObject(0).getLong("committedOffset"))
                    .isZero();
            Pattern stalled =
                    Pattern.compile("headrace_reader_group_stalled_seconds\\{group=\"" + scope + "/g\"} [1-9]");
            eventually(() -> stalled.matcher(HTTP.sendAsync(request("/metrics").build(), BodyHandlers.ofString())
                            .join()
                            .body())
                    .find());
            String member = report.getJsonArray("readers").getString(0);
            assertThat(report.getJsonArray("workers"))
                    .containsExactly(JsonObject.of("reader", "r", "member", member, "unanswered", 1));
            assertStatus(
                    200,
                    post(
                            path + "/remove-reader",
                            JsonObject.of("reader", member).encode()));
            assertError(peer, 503, "was marked offline");
        }
    }

    @Test
    void resumesAtFirstUnacknowledgedEvent() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 3);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(peer.send(join("r", 3).put("keyOrder", false)));
            List<JsonObject> events = List.of(peer.nextJson(), peer.nextJson(), peer.nextJson());
            peer.send(answer("ack", events.get(2))).send(answer("ack", events.get(0)));
            assertError(peer.send(answer("nack", events.get(0))), 400, "has already been answered");
            assertThat(peer.send(message("unsubscribe", "g")).nextJson()).isEqualTo(message("ended", "g"));
            assertJoined(peer.send(join("r", 1)));
            assertThat(number(peer.nextJson())).isEqualTo(1);
        }
    }

    @Test
    void appliesFailurePolicyAfterLastAttempt() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 3);
        StreamName failed = new StreamName(scope, "failed");
        JsonObject deadLettering = join("r", 1)
                .put("maxAttempts", 1)
                .put("onFailure", "deadLetter")
                .put("deadLetterStream", failed.toString());
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(peer.send(join("r", 1).put("maxAttempts", 2)));
            JsonObject retried = rejectAndGetNext(peer, peer.nextJson());
            assertThat(number(retried)).isZero();
            assertThat(retried.getInteger("attempt")).isEqualTo(2);
            assertError(peer.send(answer("nack", retried).put("error", "no stock")), 422, "failed: no stock;");

            assertJoined(peer.send(deadLettering));
            assertError(peer, 404, "dead-letter stream " + failed + " does not exist");
            client.administration()
                    .createStream(failed, StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS))
                    .ignoreElement()
                    .blockingAwait();
            assertJoined(peer.send(deadLettering));
            assertThat(number(rejectAndGetNext(peer, peer.nextJson()))).isEqualTo(1);
            Event<String> letter =
                    client.reader(failed, Serializers.utf8()).events().blockingFirst();
            assertThat(letter.value()).isEqualTo("0");
            assertThat(DeadLetter.of(letter).orElseThrow().error()).isEqualTo("no stock");
            assertThat(peer.send(message("unsubscribe", "g")).nextJson()).isEqualTo(message("ended", "g"));

            assertJoined(peer.send(join("r", 1).put("maxAttempts", 1).put("onFailure", "skip")));
            assertThat(number(rejectAndGetNext(peer, peer.nextJson()))).isEqualTo(2);
        }
    }

    @Test
    void appliesPermanentFailureAndDelayButCountsNoRelease() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 2);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(peer.send(join("r", 10).put("onFailure", "skip")));
            JsonObject event = peer.nextJson();
            event = peer.send(answer("extend", event))
                    .send(answer("release", event))
                    .nextJson();
            assertThat(event.getInteger("attempt")).isOne();
            assertError(peer.send(answer("nack", event).put("delayMillis", -1)), 400, "delayMillis");
            event = peer.send(answer("nack", event).put("delayMillis", 0)).nextJson();
            assertThat(event.getInteger("attempt")).isEqualTo(2);
            assertThat(number(peer.send(answer("nack", event).put("permanent", true))
                            .nextJson()))
                    .isOne();
        }
    }

    private static JsonObject rejectAndGetNext(TestWebSocketPeer peer, JsonObject event) throws InterruptedException {
        return peer.send(answer("nack", event).put("error", "no stock"))
                .send(message("permit", "g").put("permits", 1))
                .nextJson();
    }

    private static JsonObject answer(String op, JsonObject event) {
        return message(op, "g").put("delivery", event.getString("delivery"));
    }

    private static void assertError(TestWebSocketPeer peer, int status, String detail) throws InterruptedException {
        JsonObject error = peer.nextJson();
        assertThat(error.getInteger("status")).as(error.encode()).isEqualTo(status);
        assertThat(error.getString("detail")).contains(detail);
    }

    private static TestWebSocketPeer connectThrough(FaultProxy network) {
        return new TestWebSocketPeer(
                true, TestWebSocketPeer.JSON, URI.create("ws://" + network.address() + "/v1/socket"));
    }

    /** Every event is read, and acknowledged events are read exactly once, despite scaling and disconnects. */
    @Test
    void readsAllEventsInMixedGroup() throws Exception {
        createStream("a", 3);
        createGroup();
        TestSubscriber<Event<String>> other = group.reader("other", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .test();
        List<Integer> acknowledged = new ArrayList<>();
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(join("peer", 1_000));
            assertJoined(peer);
            awaitAssignment(3);
            write(0, 200);
            readAll(200, peer, acknowledged, other);
            scale();
            write(200, 300);
            readAll(300, peer, acknowledged, other);
            awaitAssignment(4);
            write(300, 400);
            // From here on, the peer stops acknowledging.
            number(peer.nextJson());
        }
        write(400, 500);
        eventually(() -> group.readers().blockingGet().equals(Set.of("other")));
        eventually(() -> union(acknowledged, other).size() == 500);
        assertThat(acknowledged).isNotEmpty().doesNotHaveDuplicates();
        assertThat(other.values().stream().map(event -> Integer.parseInt(event.value())))
                .doesNotHaveDuplicates()
                .doesNotContainAnyElementsOf(acknowledged);
        other.cancel();
    }

    /** Waits until both readers have segments assigned. */
    private void awaitAssignment(int segments) throws InterruptedException {
        eventually(() -> {
            var shares = group.describe().blockingGet().assignments().values();
            return shares.stream().mapToInt(Set::size).sum() == segments
                    && shares.stream().noneMatch(Set::isEmpty)
                    && shares.size() == 2;
        });
    }

    /** Acknowledges incoming events until both readers together have read {@code count}. */
    private static void readAll(
            int count, TestWebSocketPeer peer, List<Integer> acknowledged, TestSubscriber<Event<String>> other)
            throws InterruptedException {
        eventually(() -> {
            for (String next = peer.poll(); next != null; next = peer.poll()) {
                JsonObject event = new JsonObject(next);
                acknowledged.add(number(event));
                peer.send(acknowledge(event));
            }
            return union(acknowledged, other).size() == count;
        });
    }

    private static Set<Integer> union(List<Integer> acknowledged, TestSubscriber<Event<String>> other) {
        Set<Integer> all = new TreeSet<>(acknowledged);
        List.copyOf(other.values()).forEach(event -> all.add(Integer.parseInt(event.value())));
        return all;
    }

    private void scale() {
        Set<Long> ids = client.administration().currentSegments(stream).blockingGet().stream()
                .map(StreamSegment::id)
                .collect(Collectors.toSet());
        client.administration()
                .scale(
                        stream,
                        ids,
                        List.of(
                                new KeyRange(0, 0.3),
                                new KeyRange(0.3, 0.5),
                                new KeyRange(0.5, 0.7),
                                new KeyRange(0.7, 1)))
                .blockingAwait();
    }

    @Test
    void leavesIfUnsubscribeDirectlyFollowsJoin() throws Exception {
        createStream("a", 1);
        createGroup();
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(peer.send(join("r", 0)).send(message("unsubscribe", "g")));

            assertThat(peer.nextJson()).isEqualTo(message("ended", "g"));
            eventually(() -> group.readers().blockingGet().isEmpty());
        }
    }

    @Test
    void chargesNoAttemptForDeliveryToSilentPeer() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 2);
        JsonObject join = join("r", 1).put("maxAttempts", 1).put("onFailure", "skip");
        for (int round = 0; round < 2; round++) {
            long before = group.describe().blockingGet().revision();
            try (TestWebSocketPeer silent = new TestWebSocketPeer(false, TestWebSocketPeer.JSON)) {
                silent.send(join.copy().put("sessionTimeout", 3));
                eventually(() -> group.describe().blockingGet().revision() > before);
                eventually(() -> group.readers().blockingGet().isEmpty());
            }
        }

        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(peer.send(join));
            assertThat(number(peer.nextJson())).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 600_000})
    void deliversReplayedEventAndDeadLettersItAgain(int length) throws Exception {
        createStream("a", 1);
        createGroup();
        StreamName failed = new StreamName(scope, "failed");
        client.administration()
                .createStream(failed, StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS))
                .blockingGet();
        assertStatus(201, post(events("a"), "x".repeat(length)));
        DeadLetterStream letters = client.deadLetters(failed);

        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(
                    peer.send(join("r", 9).put("onFailure", "deadLetter").put("deadLetterStream", failed.toString())));
            for (int i = 0; i < 3; i++) {
                JsonObject event = peer.nextJson();
                assertThat(event.getString("text")).hasSize(length);
                assertThat(event.getString("stream")).isEqualTo(stream.toString());
                assertThat(event.fieldNames()).doesNotContain("headers");
                peer.send(answer("nack", event).put("permanent", true));
                eventually(() -> letters.pending().count().blockingGet() == 1);
                assertThat(DeadLetter.of(letters.pending().blockingSingle())
                                .orElseThrow()
                                .origin()
                                .segment())
                        .startsWith(stream + "/");
                letters.replay(ReplayOptions.defaults()).blockingGet();
            }
        }
    }

    @Test
    void listsDeadLettersInPages() throws Exception {
        createStream("a", 3);
        write(0, 120);
        scale();
        write(120, 250);
        List<Integer> listed = new ArrayList<>();

        for (String query = ""; query != null; ) {
            JsonObject page = new JsonObject(HTTP.send(
                            request("/v1/scopes/" + scope + "/streams/a/dead-letters" + query)
                                    .build(),
                            BodyHandlers.ofString())
                    .body());
            String last = "";
            for (Object event : page.getJsonArray("events")) {
                listed.add(Integer.parseInt(((JsonObject) event).getString("text")));
                last = ((JsonObject) event).getString("pointer");
            }
            query = page.getBoolean("isComplete") ? null : "?after=" + URLEncoder.encode(last, StandardCharsets.UTF_8);
        }

        assertThat(listed).containsExactlyInAnyOrderElementsOf(numbers(250));
    }

    @Test
    void appliesAcknowledgementsThatWaitBehindPublishWhenSocketCloses() throws Exception {
        createStream("a", 1);
        createStream("b", 1);
        createGroup();
        for (int round = 0; round < 8; round++) {
            write(0, 60);
            try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
                assertJoined(peer.send(join("r", 60).put("keyOrder", false)));
                List<JsonObject> events = new ArrayList<>();
                for (int i = 0; i < 60; i++) {
                    events.add(peer.nextJson());
                }
                for (int i = 0; i < 3; i++) {
                    peer.send(message("publish", "p" + i)
                            .put("stream", scope + "/b")
                            .put("text", "x".repeat(350_000)));
                }
                events.forEach(event -> peer.send(answer("ack", event)));
                peer.socket.sendClose(WebSocket.NORMAL_CLOSURE, "").join();

                eventually(() -> group.unreadBytes().blockingGet() == 0);
            }
        }
    }

    @Test
    void countsLargeDeadLetterAsPending() throws Exception {
        createStream("a", 1);
        createGroup();
        StreamName failed = new StreamName(scope, "failed");
        client.administration()
                .createStream(failed, StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS))
                .blockingGet();
        assertStatus(201, post(events("a"), "x".repeat(600_000)));
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertJoined(
                    peer.send(join("r", 1).put("onFailure", "deadLetter").put("deadLetterStream", failed.toString())));
            peer.send(message("nack", "g")
                    .put("delivery", peer.nextJson().getString("delivery"))
                    .put("permanent", true));

            eventually(() -> HTTP.send(request("/metrics").build(), BodyHandlers.ofString())
                    .body()
                    .contains("headrace_dead_letters_pending{stream=\"" + failed + "\"} 1"));
        }
    }
}
