/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.server.node.InProcessCluster.events;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.DamagedDataException;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.Serializers;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.ports.ServerAddresses;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how corrupt chunks and checkpoints in a cluster are reported to readers and operators. */
@Tag("long")
final class DamagedChunkTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final String STREAM = "shop/orders";

    /** Each event takes 17 bytes; the 51st is corrupt. */
    private static final String ERROR =
            "damaged data: stream shop/orders, segment shop/orders/0.#epoch.0, offsets 850 to 867";

    @TempDir
    Path directory;

    private InProcessCluster cluster;
    private Path chunk;
    private byte[] backup;

    @BeforeEach
    void writeAndFlipBit() throws Exception {
        cluster = new InProcessCluster(directory, InProcessCluster.WITHOUT_INLINE_DATA);
        cluster.startEnsemble();
        cluster.startNode();
        cluster.createStream(STREAM);
        cluster.writeAndFlush(STREAM, 100, 150);
        cluster.writeAndFlush(STREAM, 150, 151);
        // The server records one event boundary per second.
        long second = Instant.now().getEpochSecond();
        while (Instant.now().getEpochSecond() == second) {
            TimeUnit.MILLISECONDS.sleep(20);
        }
        cluster.writeAndFlush(STREAM, 151, 200);
        cluster.stopNodes();
        chunk = DirectoryTrees.files(cluster.tier2).stream()
                .filter(file -> cluster.tier2.relativize(file).toString().matches("segments-[^/]*/\\d+-.*"))
                .findFirst()
                .orElseThrow();
        backup = Files.readAllBytes(chunk);
        Files.delete(chunk);
        Files.writeString(
                chunk,
                new String(backup, StandardCharsets.ISO_8859_1).replace("event-150", "event-950"),
                StandardCharsets.ISO_8859_1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void readersFailAtDamageUntilOperatorSkipsIt() throws Exception {
        ServerAddresses node = cluster.startNode("scrub-rate-mib", "0");
        assertThat(cluster.expect(1, "read " + STREAM)).startsWith(events(100, 150) + "headrace: " + ERROR);
        assertGatewayReportsDamage(node.http());
        cluster.expect(0, "reader-group create shop/g " + STREAM);
        try (HeadraceClient client = HeadraceClient.connect(URI.create("tcp://" + node.controller()))) {
            ReaderGroup group = client.readerGroups("shop").group("g");
            group.reader("a", Serializers.utf8())
                    .deliveries()
                    .doOnNext(Delivery::ack)
                    .map(Delivery::event)
                    .test()
                    .await()
                    .assertValueCount(50)
                    .assertError(DamagedDataException.class);

            cluster.expect(2, "damage skip");
            cluster.expect(1, "damage skip shop/order");
            cluster.expect(0, "damage skip --dry-run " + STREAM);
            cluster.expect(1, "verify");
            cluster.expect(0, "damage skip " + STREAM);

            assertThat(group.reader("b", Serializers.utf8())
                            .deliveries()
                            .doOnNext(Delivery::ack)
                            .map(Delivery::event)
                            .take(49)
                            .map(Event::value)
                            .toList()
                            .blockingGet())
                    .isEqualTo(events(151, 200).lines().toList());
        }
        cluster.stopNodes();
        cluster.startNode();
        assertThat(cluster.expect(0, "read " + STREAM)).isEqualTo(events(100, 150) + events(151, 200));
        cluster.expect(0, "verify");
    }

    private static void assertGatewayReportsDamage(String http) throws Exception {
        String events = "http://" + http + "/v1/scopes/shop/streams/orders/events?from=";
        JsonObject page =
                new JsonObject(get(events + "earliest", "application/json").body());
        assertThat(page.getJsonArray("events")).hasSize(50);
        HttpResponse<String> next =
                get(events + URLEncoder.encode(page.getString("next"), StandardCharsets.UTF_8), "application/json");
        assertThat(next.statusCode()).isEqualTo(500);
        assertThat(next.body()).contains(ERROR);
        assertThat(get(events + "earliest", "text/event-stream").body()).containsSubsequence("event-149", ERROR);

        StringBuilder received = new StringBuilder();
        CompletableFuture<String> failed = new CompletableFuture<>();
        WebSocket socket = HTTP.newWebSocketBuilder()
                .subprotocols("headrace.json.v2")
                .buildAsync(URI.create("ws://" + http + "/v1/socket"), new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                        if (received.append(text).indexOf(ERROR) >= 0) {
                            failed.complete(received.toString());
                        }
                        return WebSocket.Listener.super.onText(from, text, last);
                    }
                })
                .get();
        socket.sendText(
                        new JsonObject()
                                .put("op", "subscribe")
                                .put("positions", "event")
                                .put("id", "s")
                                .put("stream", STREAM)
                                .put("from", "earliest")
                                .put("permits", 100)
                                .encode(),
                        true)
                .get();
        assertThat(failed.get(HANG_SECONDS, TimeUnit.SECONDS))
                .contains("event-149")
                .doesNotContain("event-950");
        socket.abort();
    }

    @Test
    void scrubberReportsDamageAndClearsItAfterRestore() throws Exception {
        ServerAddresses node = cluster.startNode("scrub-period", "1s");
        assertThat(cluster.awaitOutput("cluster status", "offsets 850 to 867").output())
                .contains(STREAM);
        assertThat(get("http://" + node.http() + "/health", "*/*").body()).contains("data_damaged");
        assertThat(get("http://" + node.http() + "/metrics", "*/*").body())
                .containsPattern("headrace_scrub_bytes_total [1-9]")
                .containsPattern("headrace_storage_damaged_bytes\\S* 17");

        Files.delete(chunk);
        Files.write(chunk, backup);
        assertThat(cluster.expect(0, "read " + STREAM)).isEqualTo(events(100, 200));
        cluster.awaitOutput("damage list", "no known damaged ranges");
    }

    @Test
    void verifyCoversOtherNodesAndFailsForPartitionWithoutOwner() throws Exception {
        cluster.startNode("scrub-rate-mib", "0", "weight", "0");
        assertThat(cluster.expect(1, "verify --timeout 2s"))
                .contains("not all partitions could be checked", "segments-1");

        cluster.startNode("scrub-rate-mib", "0");
        JsonObject report = new JsonObject(
                cluster.expect(1, "verify -o json").lines().findFirst().orElseThrow());
        assertThat(report.getJsonArray("uncheckedPartitions")).isEmpty();
        assertThat(report.getLong("intactBytes")).isEqualTo(99 * 17);
        assertThat(report.getJsonArray("damagedRanges").getJsonObject(0).getLong("resumeOffset"))
                .isEqualTo(867);

        cluster.expect(0, "damage skip --all");
        for (Path file : DirectoryTrees.files(cluster.tier2)) {
            if (file.toString().endsWith(".copy")) {
                Files.deleteIfExists(file);
            }
        }
        assertThat(cluster.expect(0, "verify"))
                .containsPattern("segments-.* repaired")
                .containsPattern("streams-0.* repaired");
    }

    private static HttpResponse<String> get(String uri, String accept) throws Exception {
        return HTTP.send(
                HttpRequest.newBuilder(URI.create(uri)).header("Accept", accept).build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
