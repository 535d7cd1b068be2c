/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.member.WorkerPoolManager;
import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs HTTP and WebSocket workers against three machines, sending each request or connection to the next one, as a round-robin proxy would. */
@Tag("soak")
final class WorkerClusterIT {
    private static final StreamName PRICES = StreamName.of("shop/prices");
    private static final int HTTP_WORKERS = 5;
    private static final int SOCKET_WORKERS = 3;
    private static final int PRODUCTS = 40;
    private static final int VERSIONS = 4;

    private final PriceTable table = new PriceTable();
    private final Map<String, String> expected = new HashMap<>();

    /** Holds each worker's first event until all have one. */
    private final CompletableFuture<Void> allBusy = new CompletableFuture<>();

    private final AtomicInteger deliveries = new AtomicInteger();

    private List<String> gateways = List.of();
    private volatile String lastDelivery = "";

    @Test
    void keepsTableCorrectThroughScalingRestartAndFailover(@TempDir Path temporary) throws Exception {
        Vertx vertx = Vertx.vertx();
        try (ProcessCluster cluster = ProcessCluster.start(ClusterSpec.defaults(), temporary, temporary)) {
            List<ReadyLine> nodes =
                    cluster.nodes().stream().map(ServerProcess::awaitReady).toList();
            gateways = nodes.stream().map(node -> "http://" + node.http()).toList();
            try (HeadraceClient client = HeadraceClient.connect(ClientOptions.of(nodes.stream()
                    .map(node -> URI.create("tcp://" + node.controller()))
                    .toArray(URI[]::new)))) {
                client.administration().createScope("shop").blockingGet();
                client.administration()
                        .createStream(PRICES, StreamConfiguration.fixed(1))
                        .blockingGet();
                client.readerGroups("shop")
                        .create("g", ReaderGroupConfiguration.of(PRICES))
                        .blockingGet();
                List<RequestOptions> groupUrls = gateways.stream()
                        .map(gateway -> new RequestOptions().setAbsoluteURI(gateway + "/v1/scopes/shop/readergroups/g"))
                        .toList();
                HttpClientAgent http = vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(HTTP_WORKERS));
                List<SocketWorker> sockets = IntStream.range(0, SOCKET_WORKERS)
                        .mapToObj(first -> new SocketWorker(vertx, gateways, first, "shop/g", this::process))
                        .toList();
                try (HttpWorkers workers = new HttpWorkers(http, groupUrls, HTTP_WORKERS, this::process)) {
                    scaleAndFailOver(cluster, client, workers);
                } finally {
                    sockets.forEach(SocketWorker::close);
                }
                assertThat(sockets)
                        .allSatisfy(socket -> assertThat(socket.errors).isEmpty());
            }
        } finally {
            vertx.close().await();
        }
    }

    private void scaleAndFailOver(ProcessCluster cluster, HeadraceClient client, HttpWorkers workers) throws Exception {
        ReaderGroup group = client.readerGroups("shop").group("g");
        table.rejectedKey = "p0";
        try {
            writeAndAwait(client, workers);
        } finally {
            allBusy.complete(null);
        }
        client.administration()
                .scale(PRICES, Set.of(0L), List.of(new KeyRange(0, 0.5), new KeyRange(0.5, 1)))
                .blockingAwait();
        writeAndAwait(client, workers);
        assertThat(table.upserts).hasValue(VERSIONS * (expected.size() - 1));

        int stopped = indexOfPoolNode();
        cluster.nodes().get(stopped).terminate();
        cluster.nodes().get(stopped).awaitExit();
        writeAndAwait(client, workers);
        assertThat(table.upserts).as("upserts after a clean stop").hasValue(VERSIONS * (expected.size() - 1));
        cluster.restart(stopped);
        eventually("the pool returns", () -> {
            writeAndAwait(client, workers);
            return indexOfPoolNode() == stopped && group.readers().blockingGet().size() == 1;
        });
        assertThat(table.upserts).as("upserts after a move").hasValue(VERSIONS * (expected.size() - 1));

        String member = group.readers().blockingGet().iterator().next();
        cluster.nodes().get(indexOfPoolNode()).kill();
        writeAndAwait(client, workers);
        eventually(
                "a member on another node", () -> !group.readers().blockingGet().contains(member));
        table.rejectedKey = "";
        eventually(
                "no lag", () -> group.lag().blockingGet().get(PRICES.toString()).bytes() == 0);
        assertThat(table.rows).isEqualTo(expected);
    }

    private CompletableFuture<Void> process(JsonObject event) {
        lastDelivery = event.getString("delivery");
        if (deliveries.incrementAndGet() == HTTP_WORKERS + SOCKET_WORKERS) {
            allBusy.complete(null);
        }
        return allBusy.thenCompose(released -> table.upsert(event.getString("key"), event.getString("text")));
    }

    private int indexOfPoolNode() throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        for (int i = 0; ; i++) {
            HttpRequest request = HttpRequest.newBuilder(URI.create(gateways.get(i) + "/health"))
                    .build();
            JsonObject health = new JsonObject(
                    http.send(request, HttpResponse.BodyHandlers.ofString()).body());
            if (lastDelivery.startsWith(WorkerPoolManager.deliveryPrefix(
                    health.getJsonObject("cluster").getString("node")))) {
                return i;
            }
        }
    }

    private void writeAndAwait(HeadraceClient client, HttpWorkers workers) {
        List<StreamRecord<String>> batch = new ArrayList<>();
        for (int i = 0; i < PRODUCTS; i++) {
            String product = "p" + expected.size();
            for (int version = 1; version <= VERSIONS; version++) {
                expected.put(product, Integer.toString(version));
                batch.add(StreamRecord.of(expected.get(product)).withKey(product));
            }
        }
        client.writer(PRICES, Serializers.utf8())
                .writeAll(Flowable.fromIterable(batch))
                .blockingAwait();
        eventually("all products except the failing one", () -> {
            workers.checkRunning();
            return expected.keySet().stream()
                    .allMatch(product ->
                            product.equals("p0") || expected.get(product).equals(table.rows.get(product)));
        });
    }
}
