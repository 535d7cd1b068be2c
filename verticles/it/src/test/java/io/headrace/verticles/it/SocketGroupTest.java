/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.Serializers;
import io.headrace.client.StreamLag;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.server.SubscriberAwaiter;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
        return message("acknowledge", "g").put("position", event.getString("position"));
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
            first.send(join("r", 100).put("streams", new JsonArray().add(stream.toString())));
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
            // A duplicate reader name and an already acknowledged position are both rejected.
            try (TestWebSocketPeer other = new TestWebSocketPeer()) {
                other.send(join("r", 1));
                assertThat(other.nextJson().getInteger("status")).isEqualTo(409);
            }
            first.send(acknowledge(last));
            JsonObject rejected = first.nextJson();
            while (!rejected.getString("op").equals("error")) {
                rejected = first.nextJson();
            }
            assertThat(rejected.getInteger("status")).isEqualTo(400);
            assertThat(rejected.getString("field")).isEqualTo("position");
        }
        // Rejoin under the same name before the segments are reassigned.
        try (TestWebSocketPeer second = new TestWebSocketPeer()) {
            second.send(join("r", 60));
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
            peer.send(acknowledge(new JsonObject().put("position", "position:AAAA")));
            assertThat(peer.nextJson().getString("field")).isEqualTo("id");
        }
    }

    /** Takeover frees the segments of a reader whose server crashed, but must not evict a live member. */
    @Test
    void rejectsTakeoverOfConnectedMember() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 1);
        try (TestWebSocketPeer member = new TestWebSocketPeer();
                TestWebSocketPeer other = new TestWebSocketPeer()) {
            member.send(join("r", 10));
            assertJoined(member);
            number(member.nextJson());
            assertThat(other.send(join("r", 10).put("takeover", true))
                            .nextJson()
                            .getInteger("status"))
                    .isEqualTo(409);
            try (HeadraceClient watcher = HeadraceClient.connect(server.controller())) {
                assertThat(watcher.readerGroups(scope).group("g").readers().blockingGet())
                        .hasSize(1);
            }
        }
    }

    @Test
    void takesOverReaderOfCrashedServer() throws Exception {
        createStream("a", 1);
        createGroup();
        write(0, 10);
        HeadraceClient lost = HeadraceClient.connect(server.controller());
        TestSubscriber<Event<String>> reading = lost.readerGroups(scope)
                .group("g")
                .reader("r", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event)
                .test(3);
        SubscriberAwaiter.await(reading, 3);
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            peer.send(join("r", 10));
            assertJoined(peer);
            number(peer.nextJson());
        }
        lost.close();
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
            SortedMap<String, Integer> shares =
                    group.distribution().blockingGet().segments();
            return shares.values().stream().mapToInt(Integer::intValue).sum() == segments
                    && shares.values().stream().allMatch(share -> share > 0)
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
}
