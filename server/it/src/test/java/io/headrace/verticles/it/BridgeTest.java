/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.bridge.BridgeVerticle;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.server.TestServer;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests two bridges that are embedded in an application and receive its requests in turn. */
@Tag("long")
final class BridgeTest {
    @TempDir
    static Path data;

    private static TestServer server;
    private static HeadraceClient client;

    private final Vertx vertx = Vertx.vertx();
    private final StreamName stream = new StreamName("s", UUID.randomUUID().toString());
    private final String group = stream + "-group";
    private String deployment = "";

    @BeforeAll
    static void start() {
        server = TestServer.in(data);
        client = HeadraceClient.connect(server.controller());
        client.administration().createScope("s").ignoreElement().blockingAwait();
    }

    @AfterAll
    static void stop() {
        client.close();
        server.close();
    }

    @BeforeEach
    void deploy() {
        create(stream);
        deployment = vertx.deployVerticle(() -> new BridgeVerticle(client), new DeploymentOptions().setInstances(2))
                .await();
    }

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    @Tag("smoke")
    void deliversEventsInOrderAcrossScaling() throws Exception {
        String[] first = IntStream.range(0, 1_500).mapToObj(i -> "e" + i).toArray(String[]::new);
        String large = "x".repeat(500_000);
        assertThat(call("append", batch(first)).getJsonArray("events")).hasSize(first.length);
        split();
        call("append", batch(large, "last"));
        client.administration().sealStream(stream).blockingAwait();

        Member member = new Member(JsonObject.of());
        assertThat(member.acknowledge(first.length + 2)).startsWith(first).endsWith(large, "last");
        assertThat(member.inbox.take().body().getString("op")).isEqualTo("ended");
    }

    @Test
    void storesRepeatedBatchesOnce() {
        for (int sequence = 1; sequence <= 5; sequence += 2) {
            JsonObject request = batch("e" + sequence, "e" + (sequence + 1))
                    .put("producer", "p")
                    .put("sequence", sequence);
            assertThat(call("append", request).encode()).doesNotContain("duplicate");
            assertThat(call("append", request).encode()).contains("duplicate");
            assertThat(call("append", request).encode()).contains("duplicate");
        }
        assertRejected("append", batch("gap").put("producer", "p").put("sequence", 8), 409, "8");
        assertThat(call("producer", JsonObject.of("stream", stream.toString(), "producer", "p"))
                        .getInteger("last"))
                .isEqualTo(6);

        assertThat(stored(stream)).containsExactly("e1", "e2", "e3", "e4", "e5", "e6");
    }

    @Test
    void rejectsMalformedRequestsWithoutStoringAnything() {
        JsonObject partlyValid = batch("valid");
        partlyValid.getJsonArray("events").add(JsonObject.of("txt", "typo"));

        assertRejected("append", partlyValid, 400, "events[1].txt");
        JsonObject reserved = batch("valid");
        reserved.getJsonArray("events")
                .add(JsonObject.of("text", "x", "headers", List.of(JsonObject.of("name", "headrace.x"))));
        assertRejected("append", reserved, 403, "READ_UPDATE");
        assertRejected("append", "text", 400, "must be a JsonObject");
        assertRejected("append", batch(), 400, "at least one event");
        assertRejected("append", batch("x".repeat(1 << 20)), 413, "at most 1048576 bytes");
        assertRejected("append", batch("a").put("stream", "s/missing"), 404, "s/missing");
        assertRejected("join", JsonObject.of("address", "headrace.append", "group", group), 400, "address");
        assertRejected("join", JsonObject.of("address", "a", "group", group), 404, "does not exist");
        assertRejected("checkpoint", JsonObject.of("group", group, "name", "a b"), 400, "name");
        assertRejected("watch", JsonObject.of(), 400, "exactly one");
        assertThat(stored(stream)).isEmpty();
    }

    @Test
    void givesEachMemberOfOneBridgeEventsOfOneSegment() throws Exception {
        vertx.undeploy(deployment).await();
        vertx.deployVerticle(new BridgeVerticle(client)).await();
        call("append", batch("a", "b", "c"));
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            JsonObject batch = new Member(JsonObject.of("batchSize", 1, "keyOrder", false))
                    .inbox
                    .take()
                    .body();
            texts.add(batch.getJsonArray("events").getJsonObject(0).getString("text"));
        }

        assertThat(texts).containsExactly("a", "b", "c");
    }

    @Test
    void removesMemberThatNeverReplies() throws Exception {
        call("append", batch("a", "b"));
        Member silent = new Member(JsonObject.of("ackTimeout", 1));
        assertThat(take(silent.inbox, message -> message.containsKey("status")).getInteger("status"))
                .isEqualTo(408);

        assertThat(new Member(JsonObject.of()).acknowledge(2)).containsExactly("a", "b");
    }

    @Test
    void keepsMemberWhoseBatchOutlastsSessionTimeout() throws Exception {
        call("append", batch("a", "b"));
        Member member = new Member(JsonObject.of("sessionTimeout", 4, "batchSize", 1, "keyOrder", false));
        Message<JsonObject> slow = member.inbox.take();
        int before = member.heartbeats.get();
        eventually("a session timeout passes", () -> member.heartbeats.get() > before + 11);
        slow.reply(null);

        assertThat(slow.body().getJsonArray("events")).hasSize(1);
        assertThat(member.acknowledge(1)).containsExactly("b");
    }

    @Test
    void preservesKeyOrderAfterFailedBatch() throws Exception {
        call("append", batch("created", "paid", "shipped"));
        Member member = new Member(JsonObject.of());
        member.inbox.take().fail(1, "database is down");

        assertThat(member.acknowledge(3)).containsExactly("created", "paid", "shipped");
    }

    @Test
    void acknowledgesNothingOnMalformedReply() throws Exception {
        call("append", batch("a"));
        Member member = new Member(JsonObject.of());
        member.inbox.take().reply(JsonObject.of("nak", JsonArray.of()));
        assertThat(member.inbox.take().body().getString("detail")).contains("nak");

        assertThat(new Member(JsonObject.of()).acknowledge(1)).containsExactly("a");
    }

    @Test
    void retriesFailedEventAndThenDeadLettersIt() throws Exception {
        StreamName deadLetters = new StreamName("s", stream.name() + "-dead");
        create(deadLetters);
        call("append", batch("poison"));
        Member member = new Member(
                JsonObject.of("maxAttempts", 2, "onFailure", "deadLetter", "deadLetterStream", deadLetters.toString()));

        member.inbox.take().fail(1, "first failure");
        Message<JsonObject> retry = member.inbox.take();
        JsonObject event = retry.body().getJsonArray("events").getJsonObject(0);
        assertThat(event.getInteger("attempt")).isEqualTo(2);
        retry.reply(JsonObject.of("nack", JsonArray.of(JsonObject.of("delivery", event.getString("delivery")))));

        eventually(() -> stored(deadLetters).equals(List.of("poison")));
    }

    @Test
    void appliesFailurePolicyToEventThatIsTooLargeForJson() throws Exception {
        client.writer(stream, Serializers.utf8())
                .write("x".repeat(20_000_001))
                .ignoreElement()
                .blockingAwait();
        call("append", batch("next"));

        assertThat(new Member(JsonObject.of("maxAttempts", 1, "onFailure", "skip")).acknowledge(1))
                .containsExactly("next");
    }

    @Test
    void notifiesMembersWhenBridgeStops() throws Exception {
        Member member = new Member(JsonObject.of());
        vertx.undeploy(deployment).await();

        assertThat(member.inbox.take().body().getInteger("status")).isEqualTo(503);
    }

    @Test
    void publishesScalingAssignmentsAndCheckpoints() throws Exception {
        var scaling = subscribe("headrace.scaling");
        var ownership = subscribe("headrace.ownership");
        var checkpoints = subscribe("headrace.checkpoints");
        new Member(JsonObject.of());
        JsonObject initial = watch("group", group);
        assertThat(watch("stream", stream.toString()).getLong("version")).isZero();

        split();
        assertThat(take(scaling, state -> state.getLong("version") == 1).getJsonArray("segments"))
                .hasSize(2);
        JsonObject assigned = take(
                ownership,
                state -> state.getJsonObject("readers").stream()
                        .anyMatch(reader -> ((JsonArray) reader.getValue()).size() == 2));
        assertThat(assigned.getLong("version")).isGreaterThan(initial.getLong("version"));

        JsonObject cuts = call("checkpoint", JsonObject.of("group", group)).getJsonObject("cuts");
        assertThat(cuts.fieldNames()).containsExactly(stream.toString());
        take(checkpoints, state -> state.getJsonObject("cuts").equals(cuts));
    }

    /** A group member that answers heartbeats and queues all other messages. */
    private final class Member {
        final BlockingQueue<Message<JsonObject>> inbox = new LinkedBlockingQueue<>();
        final AtomicInteger heartbeats = new AtomicInteger();

        Member(JsonObject options) {
            String address = UUID.randomUUID().toString();
            vertx.eventBus().<JsonObject>consumer(address, message -> {
                if (JsonArray.of().equals(message.body().getJsonArray("events"))) {
                    heartbeats.incrementAndGet();
                    message.reply(null);
                } else {
                    inbox.add(message);
                }
            });
            JsonObject request = JsonObject.of("address", address, "group", group, "sessionTimeout", 60);
            call("join", request.put("streams", JsonArray.of(stream.toString())).mergeIn(options));
        }

        List<String> acknowledge(int count) throws InterruptedException {
            List<String> texts = new ArrayList<>();
            while (texts.size() < count) {
                Message<JsonObject> batch = inbox.take();
                assertThat(batch.body().getString("op"))
                        .as(batch.body()::encode)
                        .isEqualTo("events");
                batch.body().getJsonArray("events").forEach(event -> texts.add(((JsonObject) event).getString("text")));
                batch.reply(null);
            }
            return texts;
        }
    }

    private JsonObject watch(String kind, String name) {
        return call("watch", JsonObject.of(kind, name)).getJsonArray("states").getJsonObject(0);
    }

    private BlockingQueue<Message<JsonObject>> subscribe(String address) {
        BlockingQueue<Message<JsonObject>> messages = new LinkedBlockingQueue<>();
        vertx.eventBus().<JsonObject>consumer(address, messages::add);
        return messages;
    }

    private static JsonObject take(BlockingQueue<Message<JsonObject>> messages, Predicate<JsonObject> expected)
            throws InterruptedException {
        JsonObject body = messages.take().body();
        return expected.test(body) ? body : take(messages, expected);
    }

    private JsonObject batch(String... texts) {
        JsonArray events = new JsonArray();
        Arrays.stream(texts).forEach(text -> events.add(JsonObject.of("key", "k", "text", text)));
        return JsonObject.of("stream", stream.toString(), "events", events);
    }

    private JsonObject call(String operation, Object body) {
        return vertx.eventBus()
                .<JsonObject>request("headrace." + operation, body)
                .await()
                .body();
    }

    private void assertRejected(String operation, Object body, int status, String detail) {
        assertThatThrownBy(() -> call(operation, body))
                .hasMessageContaining(detail)
                .isInstanceOfSatisfying(
                        ReplyException.class,
                        failure -> assertThat(failure.failureCode()).isEqualTo(status));
    }

    private static void create(StreamName name) {
        client.administration()
                .createStream(name, StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS))
                .ignoreElement()
                .blockingAwait();
    }

    private void split() {
        client.administration()
                .scale(stream, Set.of(0L), List.of(new KeyRange(0, 0.5), new KeyRange(0.5, 1)))
                .blockingAwait();
    }

    private static List<String> stored(StreamName name) {
        return client.reader(name, Serializers.utf8())
                .until(client.administration().tail(name).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }
}
