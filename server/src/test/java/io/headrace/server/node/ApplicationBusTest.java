/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.config.Config;
import io.headrace.testkit.net.FaultProxy;
import io.headrace.testkit.net.FaultProxy.Direction;
import io.headrace.testkit.net.TestPorts;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests two nodes and a plain Vert.x application whose Hazelcast connections pass through proxies. */
@Tag("long")
final class ApplicationBusTest {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int SPLITS = Integer.getInteger("headrace.splits", 1);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<FaultProxy> proxies = new ArrayList<>();
    private final List<String> nodes = new ArrayList<>();

    /** The nodes from which the application has received an ownership notification. */
    private final Set<String> publishers = ConcurrentHashMap.newKeySet();

    @AfterEach
    void closeProxies() {
        proxies.forEach(FaultProxy::close);
    }

    @Test
    void servesClientsDuringHazelcastOutagesAndApplicationsAfterwards(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, InProcessCluster.SMALL)) {
            cluster.startEnsemble();
            try (FaultProxy occupant = FaultProxy.at(LOOPBACK, TestPorts.next())) {
                occupant.rejectConnections(true);
                startNode(cluster, occupant.port());
                awaitHazelcast(state -> state.getString("error", "").contains("already in use"));
                cluster.createStream("s/bus");
            }
            startNode(cluster, TestPorts.next());
            awaitHazelcast(state -> state.getJsonArray("missingNodes").isEmpty());
            Vertx application = startApplication();
            try {
                assertServed(application, 0);
                for (int split = 1; split <= SPLITS; split++) {
                    proxies.forEach(proxy -> List.of(Direction.values()).forEach(proxy::hold));
                    awaitHazelcast(state ->
                            !state.getJsonArray("missingNodes").isEmpty() && state.getInteger("applications") == 0);
                    cluster.expect(0, "stream create --if-absent --segments 8 s/split" + split);
                    cluster.write("s/split" + split, 0, 100);
                    proxies.forEach(proxy -> List.of(Direction.values()).forEach(proxy::release));
                    assertServed(application, split);
                }
                assertThat(cluster.expect(0, "read s/bus")).startsWith(InProcessCluster.events(0, SPLITS + 1));
            } finally {
                application.close().await();
            }
        }
    }

    /** Waits until the application receives notifications from all nodes and can append. */
    private void assertServed(Vertx application, int event) {
        awaitHazelcast(state -> state.getJsonArray("missingNodes").isEmpty() && state.getInteger("applications") == 1);
        publishers.clear();
        eventually("all nodes reach the application", () -> publishers.size() == nodes.size());
        JsonObject batch = JsonObject.of("stream", "s/bus", "producer", "p", "sequence", event + 1)
                .put("events", JsonArray.of(JsonObject.of("text", "event-" + event)));
        eventually(
                "the application reaches a bridge",
                () -> application
                        .eventBus()
                        .request("headrace.append", batch, new DeliveryOptions().setSendTimeout(10_000))
                        .map(true)
                        .otherwise(false)
                        .await());
    }

    private void awaitHazelcast(Predicate<JsonObject> expected) {
        for (String node : nodes) {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + node + "/health"))
                    .build();
            eventually(() -> expected.test(
                    new JsonObject(http.send(request, BodyHandlers.ofString()).body())
                            .getJsonObject("cluster")
                            .getJsonObject("hazelcast")));
        }
    }

    private String proxyTo(int port) {
        FaultProxy proxy = FaultProxy.to(port);
        proxies.add(proxy);
        return proxy.address();
    }

    private void startNode(InProcessCluster cluster, int port) {
        nodes.add(cluster.startNode(
                        "cluster-manager", "hazelcast",
                        "hazelcast-port", Integer.toString(port),
                        "advertised-hazelcast", proxyTo(port))
                .http());
    }

    private Vertx startApplication() {
        Config config = new Config()
                .setClusterName("headrace")
                .setProperty("hazelcast.phone.home.enabled", "false")
                .setProperty("hazelcast.local.localAddress", LOOPBACK)
                .setProperty("hazelcast.socket.bind.any", "false")
                .setProperty("hazelcast.heartbeat.interval.seconds", "1")
                .setProperty("hazelcast.max.no.heartbeat.seconds", "10")
                .setProperty("hazelcast.merge.first.run.delay.seconds", "3")
                .setProperty("hazelcast.merge.next.run.delay.seconds", "3");
        config.getNetworkConfig()
                .getJoin()
                .getTcpIpConfig()
                .setEnabled(true)
                .setMembers(proxies.stream().map(FaultProxy::address).toList());
        int port = TestPorts.next();
        config.getNetworkConfig().setPort(port).setPublicAddress(proxyTo(port));
        Vertx application = Vertx.builder()
                .with(new VertxOptions()
                        .setEventBusOptions(
                                new EventBusOptions().setHost(LOOPBACK).setClusterPublicHost(LOOPBACK)))
                .withClusterManager(new HazelcastClusterManager(config))
                .buildClustered()
                .await();
        application
                .eventBus()
                .<JsonObject>consumer(
                        "headrace.ownership",
                        message -> publishers.add(message.body().getString("node")))
                .completion()
                .await();
        return application;
    }
}
