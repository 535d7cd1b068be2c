/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static io.headrace.verticles.it.TestWebSocketPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.testkit.process.RestartableServer;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills or stops the server process of a WebSocket member. */
@Tag("long")
final class KilledGatewayIT {
    private static final StreamName STREAM = new StreamName("shop", "orders");

    @TempDir
    Path directory;

    @Test
    void reassignsSegmentsOfMemberWhoseServerWasKilled() throws Exception {
        RestartableServer server = new RestartableServer("server", directory.resolve("data"), directory);
        URI controller = URI.create("tcp://" + server.start(List.of(), Map.of()).controller());
        try (HeadraceClient client = HeadraceClient.connect(controller)) {
            write(client);
            // The group comes last, on the supervisor's second page.
            Flowable.range(0, 102)
                    .flatMapSingle(
                            i -> client.readerGroups("shop").create("a" + i, ReaderGroupConfiguration.of(STREAM)),
                            false,
                            8)
                    .blockingSubscribe();
            ReaderGroup group = client.readerGroups("shop").group("g");
            try (TestWebSocketPeer first = join(server, "first")) {
                first.send(message("ack", "g").put("delivery", first.nextJson().getString("delivery")));
                eventually(() -> group.describe().blockingGet().confirmedCuts().values().stream()
                        .anyMatch(cut -> cut.offsets().getOrDefault(0L, 0L) > 0));
                server.process().kill();
            }
            server.start(List.of(), Map.of());
            try (TestWebSocketPeer second = join(server, "second")) {
                JsonObject event = second.nextJson();
                assertThat(event.getString("text")).as(event.encode()).isEqualTo("tea");
                assertThat(group.readers().blockingGet()).hasSize(1);
                server.process().kill();
            }
            // No member is left to notice the expiry, so the server does.
            server.start(List.of(), Map.of());
            eventually(() -> group.readers().blockingGet().isEmpty());
        } finally {
            server.process().kill();
        }
    }

    @Test
    void acceptsAnswerOfMemberWhileServerStops() throws Exception {
        RestartableServer server = new RestartableServer("server", directory.resolve("data"), directory);
        URI controller = URI.create("tcp://" + server.start(List.of(), Map.of()).controller());
        try {
            try (HeadraceClient client = HeadraceClient.connect(controller)) {
                write(client);
            }
            try (TestWebSocketPeer first = join(server, "first")) {
                String delivery = first.nextJson().getString("delivery");
                server.process().terminate();
                eventually("a recall", () -> first.recalls.get() > 0);
                first.send(message("ack", "g").put("delivery", delivery));
                server.process().awaitExit();
            }
            server.start(List.of(), Map.of());
            try (TestWebSocketPeer second = join(server, "second")) {
                assertThat(second.nextJson().getString("text")).isEqualTo("tea");
            }
        } finally {
            server.process().kill();
        }
    }

    private static void write(HeadraceClient client) {
        client.administration().createScope("shop").ignoreElement().blockingAwait();
        client.administration()
                .createStream(STREAM, StreamConfiguration.fixed(1))
                .ignoreElement()
                .blockingAwait();
        client.writer(STREAM, Serializers.utf8())
                .writeAll(Flowable.just("milk", "tea").map(StreamRecord::of))
                .blockingAwait();
    }

    private static TestWebSocketPeer join(RestartableServer server, String reader) throws InterruptedException {
        TestWebSocketPeer peer = new TestWebSocketPeer(
                true, TestWebSocketPeer.JSON, URI.create("ws://127.0.0.1:" + server.httpPort() + "/v1/socket"));
        peer.send(message("join", "g")
                .put("group", "shop/g")
                .put("streams", List.of(STREAM.toString()))
                .put("reader", reader)
                .put("sessionTimeout", 5)
                .put("permits", 10));
        assertThat(peer.nextJson().getString("op")).isEqualTo("joined");
        return peer;
    }
}
