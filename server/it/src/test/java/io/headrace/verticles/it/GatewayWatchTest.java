/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.BridgeVerticle;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.Serializers;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TablePosition;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests table watches over WebSocket, server-sent events and the event bus. */
final class GatewayWatchTest extends GatewayTest {
    private final TableName name = new TableName(scope, "prices");
    private final String entries = "/v1/scopes/" + scope + "/kvtables/prices/entries";
    private final HeadraceClient client = HeadraceClient.connect(server.controller());
    private final KeyValueTable<String, String> table =
            client.table(name, TableKeySerializer.text(), Serializers.utf8());

    @BeforeEach
    void createTable() {
        client.administration()
                .createTable(name, TableConfiguration.of(3, 32))
                .ignoreElement()
                .blockingAwait();
    }

    @AfterEach
    void closeClient() {
        client.close();
    }

    private void put(String value, String... keys) {
        Flowable.fromArray(keys)
                .flatMapSingle(key -> table.put(key, value))
                .ignoreElements()
                .blockingAwait();
    }

    private JsonObject watch() {
        return TestWebSocketPeer.message("watch", "w")
                .put("table", name.toString())
                .put("permits", 100_000);
    }

    @ParameterizedTest
    @CsvSource({"key, b, b", "keyBase64, YgA, b", "prefix, b, b bb", "from, b, b bb c", "to, b, a b bb"})
    void sendsSnapshotThenChangesOfSelectedKeys(String field, String value, String selected) throws Exception {
        put("1", "a", "b", "bb", "c");
        try (TestWebSocketPeer peer = new TestWebSocketPeer().send(watch().put(field, value))) {
            View view = new View(peer::next);
            Map<String, String> expected = new HashMap<>();
            Stream.of(selected.split(" ")).forEach(key -> expected.put(key, "1"));
            view.await(expected);

            put("2", "a", "b", "bb", "c");
            table.remove("b").blockingAwait();
            expected.replaceAll((key, old) -> "2");
            expected.remove("b");
            view.await(expected);
            assertThat(view.snapshots).isOne();
        }
    }

    @Test
    void sendsSnapshotForPositionOfOtherKeys() throws Exception {
        put("1", "a1", "b1");
        List<String> positions = new ArrayList<>();
        try (TestWebSocketPeer peer = new TestWebSocketPeer().send(watch().put("prefix", "a"))) {
            View view = new View(peer::next);
            view.await(Map.of("a1", "1"));
            positions.add(view.position);
            // This position comes from the feed that all watches of the table share.
            put("2", "a1");
            view.await(Map.of("a1", "2"));
            positions.add(view.position);
        }
        for (String position : positions) {
            assertThat(resume("b", position).values).isEqualTo(Map.of("b1", "1"));
            assertThat(resume("a", position).snapshots).isZero();
        }
    }

    private View resume(String prefix, String position) throws Exception {
        try (TestWebSocketPeer peer =
                new TestWebSocketPeer().send(watch().put("prefix", prefix).put("position", position))) {
            View view = new View(peer::next);
            while (view.position.isEmpty()) {
                view.apply(peer.nextJson());
            }
            return view;
        }
    }

    @Test
    void sendsNewWatcherAtMostTwiceTheState() throws Exception {
        Map<String, String> state = new HashMap<>();
        String[] keys = IntStream.range(100, 300).mapToObj(i -> "wiki" + i).toArray(String[]::new);
        for (int round = 0; round < 5; round++) {
            String value = round + "x".repeat(63);
            put(value, keys);
            Stream.of(keys).forEach(key -> state.put(key, value));
        }
        try (TestWebSocketPeer peer = new TestWebSocketPeer().send(watch())) {
            View view = new View(peer::next);
            view.await(state);
            assertThat(view.bytes).isLessThanOrEqualTo(2 * keys.length * (7 + 64));
        }
    }

    @Test
    @Tag("long")
    void servesOthersWhileWatcherDoesNotRead() throws Exception {
        try (TestWebSocketPeer stalled = new TestWebSocketPeer(false, TestWebSocketPeer.JSON).send(watch());
                TestWebSocketPeer healthy = new TestWebSocketPeer().send(watch())) {
            View view = new View(healthy::next);
            for (int i = 0; i < 24; i++) {
                String value = i + "x".repeat(500_000);
                put(value, "large");
                view.await(Map.of("large", value));
            }
            stalled.socket.request(Long.MAX_VALUE);
            new View(stalled::next).await(view.values);
        }
    }

    @Test
    void resumesServerSentEventsAtLastEventId() throws Exception {
        put("1", "a", "b");
        View first = readEvents("", Map.of("a", "1", "b", "1"));
        put("2", "b");
        assertThat(readEvents(first.position, Map.of("b", "2")).snapshots).isZero();
        readEvents("latest", Map.of());

        Map<Long, TablePosition.Segment> forged =
                new HashMap<>(TablePosition.parse(first.position).segments());
        forged.replaceAll((id, segment) -> new TablePosition.Segment(1L << 40, 1));
        for (String id : List.of("snapshot", new TablePosition(forged).toString())) {
            assertThat(readEvents(id, Map.of("a", "1", "b", "2")).snapshots).isPositive();
        }
    }

    private View readEvents(String lastEventId, Map<String, String> expected) throws Exception {
        HttpRequest request = request(entries)
                .headers("Accept", "text/event-stream", "Last-Event-ID", lastEventId)
                .build();
        try (Stream<String> body = HTTP.send(request, BodyHandlers.ofLines()).body()) {
            List<String> lines = new ArrayList<>();
            Iterator<String> data = body.peek(lines::add)
                    .filter(line -> line.startsWith("data: "))
                    .iterator();
            View view = new View(() -> data.next().substring("data: ".length()));
            view.await(expected);
            assertThat(lines).contains("id: " + view.position);
            return view;
        }
    }

    @Test
    void failsWatchesAndPositionsOfDeletedTable() throws Exception {
        try (TestWebSocketPeer peer = new TestWebSocketPeer().send(watch())) {
            View view = new View(peer::next);
            view.await(Map.of());
            client.administration().deleteTable(name).ignoreElement().blockingAwait();
            assertError(peer, 404, name.toString());
            createTable();
            assertError(peer.send(watch().put("position", view.position)), 404, "recreated");

            View fresh = new View(peer.send(watch())::next);
            fresh.await(Map.of());
            put("1", "a");
            fresh.await(Map.of("a", "1"));
        }
    }

    @Test
    void rejectsInvalidRequests() throws Exception {
        try (TestWebSocketPeer peer = new TestWebSocketPeer()) {
            assertError(peer.send(watch().put("position", "made-up")), 400, "position");
            assertError(peer.send(watch().put("prefix", "x".repeat(33))), 400, "32 bytes");
            assertError(peer.send(watch().put("prefix", "a").put("key", "b")), 400, "combined");
            assertError(peer.send(watch().put("table", scope + "/none")), 404, "none");
        }
        for (String query : List.of("?position=made-up", "?limit=1", "?key=" + "x".repeat(33))) {
            assertStatus(
                    400,
                    HTTP.send(
                            request(entries + query)
                                    .header("Accept", "text/event-stream")
                                    .build(),
                            BodyHandlers.ofString()));
        }
    }

    private static void assertError(TestWebSocketPeer peer, int status, String detail) throws InterruptedException {
        JsonObject message = peer.nextJson();
        while (!message.getString("op").equals("error")) {
            message = peer.nextJson();
        }
        assertThat(message.getInteger("status")).as("%s", message).isEqualTo(status);
        assertThat(message.getString("detail")).contains(detail);
    }

    @Test
    void watchesWithBinaryProtocol() throws Exception {
        put("1", "a");
        try (TestWebSocketPeer peer = new TestWebSocketPeer(true, TestWebSocketPeer.BINARY)) {
            peer.send(19, JsonObject.of("table", name.toString(), "permits", 1), new byte[0]);
            assertThat(peer.nextBytes().getUnsignedByte(1)).isEqualTo((short) 147);
            new View(() -> {
                        Buffer frame = peer.nextBytes();
                        assertThat(frame.getUnsignedByte(1)).isEqualTo((short) 248);
                        return frame.getString(6, frame.length());
                    })
                    .await(Map.of("a", "1"));
        }
    }

    @Test
    void deliversToEventBusAddressUntilItRejectsBatch() throws Exception {
        put("1", "a", "b");
        Vertx vertx = Vertx.vertx();
        try {
            vertx.deployVerticle(new BridgeVerticle(client)).await();
            BlockingQueue<Message<JsonObject>> inbox = new LinkedBlockingQueue<>();
            vertx.eventBus().<JsonObject>consumer("prices", inbox::add);
            JsonObject request = JsonObject.of("table", name.toString(), "prefix", "a", "address", "prices");
            vertx.eventBus().request("headrace.table.watch", request).await();
            View view = new View(() -> {
                Message<JsonObject> batch = inbox.take();
                batch.reply(null);
                return batch.body().encode();
            });
            view.await(Map.of("a", "1"));
            put("2", "a", "b");
            view.await(Map.of("a", "2"));

            put("3", "a");
            inbox.take().fail(0, "enough");
            assertThat(inbox.take().body().getInteger("status")).isEqualTo(408);
        } finally {
            vertx.close().await();
        }
    }

    /** The entries according to the messages of one watch. */
    private static final class View {
        final Callable<String> messages;
        final Map<String, String> values = new HashMap<>();
        String position = "";
        int snapshots;
        int bytes;

        View(Callable<String> messages) {
            this.messages = messages;
        }

        /** Reads until the watch has caught up with the given entries. */
        void await(Map<String, String> expected) throws Exception {
            do {
                String text = messages.call();
                bytes += text.length();
                apply(new JsonObject(text));
            } while (position.isEmpty() || !values.equals(expected));
        }

        private void apply(JsonObject message) {
            assertThat(message.getString("detail")).isNull();
            if (message.containsKey("snapshotStart")) {
                snapshots++;
                values.clear();
            }
            for (Object element : message.getJsonArray("changes", new JsonArray())) {
                JsonObject change = (JsonObject) element;
                values.compute(change.getString("key"), (key, old) -> change.getString("text"));
            }
            position = message.getString("position", "");
        }
    }
}
