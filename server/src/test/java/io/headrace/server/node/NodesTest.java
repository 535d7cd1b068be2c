/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.codecs.node.Endpoint;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.persistence.bookkeeper.LossyProxy;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.doctor.Findings;
import io.headrace.server.launch.ClusterOperations;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.net.FaultProxy;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests two in-process nodes, one of which advertises forwarded ports as if it were behind NAT. */
@Tag("long")
final class NodesTest {
    private static final List<String> LISTENERS = List.of("controller", "store", "http", "bus");
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final StreamName STREAM = StreamName.of("s/events");
    private static final int EVENTS = 200;
    private static final int PARTITIONS = 5;

    @TempDir
    Path directory;

    private String zooKeeper = "";

    /** A running node. */
    private record Node(Server<ServerAddresses> server, Map<String, FaultProxy> forwarders) implements AutoCloseable {
        FaultProxy forwarder(String listener) {
            return Objects.requireNonNull(forwarders.get(listener));
        }

        String controller() {
            return server.addresses().controller();
        }

        String http() {
            return "http://" + server.addresses().http();
        }

        @Override
        public void close() throws IOException {
            server.stop();
            for (FaultProxy forwarder : forwarders.values()) {
                forwarder.close();
            }
        }
    }

    private Map<String, String> options(String id) {
        return ClusterSpec.defaults()
                .withPartitions(PARTITIONS - 1, 1)
                .withQuorums("1/1/1")
                .withoutHazelcast()
                .with("session-timeout", "4s")
                .nodeSettings(id, directory, zooKeeper);
    }

    private static Node start(Map<String, String> options) {
        return new Node(ClusterNode.start(Settings.resolve(options, Map.of(), null)), Map.of());
    }

    private static Node startBehindNat(Map<String, String> options) throws IOException {
        Map<String, FaultProxy> forwarders = new TreeMap<>();
        for (String listener : LISTENERS) {
            FaultProxy forwarder = FaultProxy.to(Integer.parseInt(options.getOrDefault(listener + "-port", "")));
            forwarders.put(listener, forwarder);
            options.put("advertised-" + listener, "127.0.0.1:" + forwarder.port());
        }
        return new Node(ClusterNode.start(Settings.resolve(options, Map.of(), null)), forwarders);
    }

    @Test
    void usesAdvertisedAddressesAndServesRequestsDuringHandovers() throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"))) {
            zooKeeper = ensemble.connectString();
            try (Node a = start(options("a"));
                    Node b = startBehindNat(options("b"))) {
                CompletableFuture<String> rejection = startDuplicate("a");
                awaitBalance();
                writeAndRead(a, b);
                assertMetricsExposed(a);
                assertDoctorReportsHealthy(a);
                assertPartitionsMoveUnderLoad(a, b);
                assertUnreachablePeerReported(a, b);
                assertThat(rejection.get()).contains("another node named a is running", "--node");
            }
        }
    }

    @Test
    void movesPartitionsOffNodeThatAcceptsNoConnections() throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"))) {
            zooKeeper = ensemble.connectString();
            try (Node a = start(options("a"));
                    Node b = startBehindNat(options("b"));
                    Node c = start(options("c"));
                    ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, 20_000)) {
                awaitBalance();
                writeAndRead(a, b);
                assertThat(countEvents(c)).isEqualTo(EVENTS);

                b.forwarder("bus").close();

                // The node is evicted and rejoins, unless it hands its partitions over first.
                eventually("the node is registered without partitions", () -> {
                    ClusterView view = admin.view();
                    return view.nodes().containsKey("b")
                            && view.unreachable().contains("b")
                            && view.owners().size() == PARTITIONS
                            && !view.owners().containsValue("b");
                });
                assertThat(countEvents(c)).isEqualTo(EVENTS);
                String health = eventually(
                        "the node is reported",
                        () -> get(a.http() + "/health"),
                        text -> text.contains("node_isolated"));
                assertThat(health).contains("cannot connect to node b");
                eventually("the node is not ready", () -> readiness(b).equals(OptionalInt.of(503)));
            }
        }
    }

    @Test
    void resumesPartitionsWithoutRecoveryAfterZooKeeperOutage() throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"));
                LossyProxy proxy = LossyProxy.to(ensemble.connectString())) {
            zooKeeper = proxy.address();
            try (Node a = start(options("a"));
                    HeadraceClient client = HeadraceClient.connect(URI.create("tcp://" + a.controller()))) {
                createStream(client);
                var writer = client.writer(STREAM, Serializers.utf8());
                var read = client.reader(STREAM, Serializers.utf8())
                        .events()
                        .take(2)
                        .map(event -> event.value())
                        .toList()
                        .toFuture();
                writer.write("key", "before").ignoreElement().blockingAwait();
                eventually(() -> recoveryTimes(a).size() == PARTITIONS);
                List<String> recoveries = recoveryTimes(a);

                proxy.block();
                eventually(
                        "the partitions are suspended",
                        () -> get(a.http() + "/health").contains("\"suspended\""));
                var written = writer.write("key", "during").toFuture();
                proxy.unblock();

                written.get();
                assertThat(read.get()).containsExactly("before", "during");
                awaitReady(a);
                assertThat(recoveryTimes(a)).isEqualTo(recoveries);
            }
        }
    }

    private static List<String> recoveryTimes(Node node) throws IOException, InterruptedException {
        return get(node.http() + "/metrics")
                .lines()
                .filter(line -> line.startsWith("headrace_partition_recovery_seconds") && !line.endsWith(" 0.0"))
                .sorted()
                .toList();
    }

    /** The store's connections stay open, as after the loss of its machine. */
    @Test
    void leavesSilentStoreOnceItHasBeenReplaced() throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"))) {
            zooKeeper = ensemble.connectString();
            ClientLoopGroup loops = ClientLoopGroup.start(1);
            try (Node b = startBehindNat(options("b"));
                    HeadraceClient client = HeadraceClient.connect(URI.create("tcp://" + b.controller()))) {
                createStream(client);
                LoopResources resources = LoopResources.createAll(
                                loops, ClientOptions.of(URI.create("tcp://" + b.controller())))
                        .get(0);
                String segment = STREAM + "/0.#epoch.0";
                StoreConnection connection = onLoop(
                                resources, () -> resources.stores().connect(segment, Purpose.REQUEST))
                        .get();
                try (Node a = start(options("a"));
                        ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, 20_000)) {
                    admin.setWeight("b", 0);
                    eventually(() -> Collections.frequency(admin.view().owners().values(), "a") == PARTITIONS);
                    awaitReady(a);
                    b.forwarder("store").blackhole();

                    assertThatThrownBy(onLoop(
                                    resources,
                                    () -> connection.request(
                                            id -> new SegmentRequest.GetStreamSegmentInfo(id, segment, ""),
                                            Duration.ofMinutes(1)))::get)
                            .hasMessageContaining("the store has been replaced");
                }
            } finally {
                loops.close().await();
            }
        }
    }

    private static <T> CompletableFuture<T> onLoop(LoopResources resources, Supplier<Future<T>> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        resources.loop().execute(() -> call.get().onComplete(result::complete, result::completeExceptionally));
        return result;
    }

    private static void createStream(HeadraceClient client) {
        client.administration()
                .createScope(STREAM.scope())
                .flatMap(created -> client.administration().createStream(STREAM, StreamConfiguration.fixed(8)))
                .ignoreElement()
                .blockingAwait();
    }

    private static long countEvents(Node node) {
        try (HeadraceClient client = HeadraceClient.connect(URI.create("tcp://" + node.controller()))) {
            return client.reader(STREAM, Serializers.utf8())
                    .until(client.administration().tail(STREAM).blockingGet())
                    .events()
                    .count()
                    .blockingGet();
        }
    }

    @Test
    void keepsGatewayAvailableAfterControllerStops() throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"))) {
            zooKeeper = ensemble.connectString();
            Map<String, String> options = options("g");
            options.put("weight", "0");
            try (Node a = start(options("a"));
                    Node b = start(options("b"));
                    Node gateway = start(options)) {
                Node first = a.controller().compareTo(b.controller()) < 0 ? a : b;
                first.close();
                String streams = gateway.http() + "/v1/scopes/s/streams";
                assertThat(post(gateway.http() + "/v1/scopes", "{\"scopeName\": \"s\"}"))
                        .isEqualTo(201);
                assertThat(post(streams, newStream("a"))).isEqualTo(201);
                assertThat(post(streams + "/a/events", "event")).isEqualTo(201);
            }
        }
    }

    @Test
    void reachesOtherNodeAtInternalHost() throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"))) {
            zooKeeper = ensemble.connectString();
            Map<String, String> hidden = options("a");
            hidden.putAll(Map.of(
                    "advertised-store",
                    "balancer.invalid:1",
                    "advertised-http",
                    "192.0.2.1:2",
                    "internal-host",
                    "localhost"));
            Map<String, String> options = options("g");
            options.put("weight", "0");
            try (Node a = start(hidden);
                    Node gateway = start(options)) {
                assertThat(a.server().addresses().store()).isEqualTo("balancer.invalid:1");
                String streams = gateway.http() + "/v1/scopes/s/streams";
                assertThat(post(gateway.http() + "/v1/scopes", "{\"scopeName\": \"s\"}"))
                        .isEqualTo(201);
                assertThat(post(streams, newStream("a"))).isEqualTo(201);
                assertThat(post(streams + "/a/events", "event")).isEqualTo(201);
                assertThat(new JsonObject(get(gateway.http() + "/health?node=a")).fieldNames())
                        .contains("cluster");
            }
        }
    }

    /** Load balancers must stop routing to the node, but writers with a stale address must still be redirected. */
    @Test
    void reportsNotReadyAndLingersDuringShutdown() throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"))) {
            zooKeeper = ensemble.connectString();
            try (Node a = start(options("a"));
                    Node b = start(options("b"));
                    ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, 10_000)) {
                awaitBalance();
                awaitReady(b);
                long startNanos = System.nanoTime();
                CompletableFuture<Void> stopped = CompletableFuture.runAsync(b.server()::stop);
                long lastOwned = startNanos;
                for (long now = startNanos; admin.view().owners().containsValue("b"); now = System.nanoTime()) {
                    lastOwned = now;
                    TimeUnit.MILLISECONDS.sleep(10);
                }
                for (OptionalInt status = readiness(b); status.isPresent(); status = readiness(b)) {
                    assertThat(status).hasValue(503);
                    TimeUnit.MILLISECONDS.sleep(10);
                }
                // A node does not linger after a handover timeout.
                long earliest =
                        Math.min(lastOwned + TimeUnit.SECONDS.toNanos(1), startNanos + TimeUnit.SECONDS.toNanos(4));
                assertThat(System.nanoTime()).isGreaterThan(earliest);
                stopped.get();
                awaitReady(a);
            }
        }
    }

    private static void awaitReady(Node node) throws InterruptedException {
        while (readiness(node).orElse(0) != 200) {
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    /** Returns the readiness status code, or empty if the node does not respond. */
    private static OptionalInt readiness(Node node) throws InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.http() + "/health/ready"))
                .build();
        try {
            return OptionalInt.of(HTTP.send(request, BodyHandlers.discarding()).statusCode());
        } catch (IOException e) {
            return OptionalInt.empty();
        }
    }

    private static String newStream(String name) {
        return "{\"streamName\": \"" + name
                + "\", \"scalingPolicy\": {\"type\": \"FIXED_NUM_SEGMENTS\", \"minSegments\": 1}}";
    }

    private static int post(String uri, String body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(uri))
                .POST(BodyPublishers.ofString(body))
                .build();
        return HTTP.send(request, BodyHandlers.ofString()).statusCode();
    }

    /** Starts a second node with the same name and returns its error message. */
    private CompletableFuture<String> startDuplicate(String id) throws IOException {
        Map<String, String> options = options(id);
        options.put("data", directory.resolve("impostor").toString());
        return CompletableFuture.supplyAsync(() -> {
            try (Node node = start(options)) {
                return "started unexpectedly: " + node;
            } catch (StartException e) {
                return String.valueOf(e.getMessage());
            } catch (IOException e) {
                return e.toString();
            }
        });
    }

    private String command(Command command) throws InterruptedException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        command.run(new ClusterOperations(zooKeeper, new PrintStream(out, true, StandardCharsets.UTF_8)));
        return out.toString(StandardCharsets.UTF_8);
    }

    @FunctionalInterface
    private interface Command {
        void run(ClusterOperations commands) throws InterruptedException;
    }

    private void awaitBalance() throws InterruptedException {
        assertThat(command(commands -> assertThat(commands.rebalance()).isTrue()))
                .contains("all partitions are on their assigned nodes");
    }

    private ClusterView view() throws InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, 10_000)) {
            return admin.view();
        }
    }

    private void writeAndRead(Node a, Node b) throws InterruptedException {
        assertThat(view().owners()).containsValue("a").containsValue("b");
        try (HeadraceClient client = HeadraceClient.connect(
                URI.create("tcp://" + a.server.addresses().controller()))) {
            createStream(client);
            client.writer(STREAM, Serializers.utf8())
                    .writeAll(Flowable.range(0, EVENTS).map(i -> "event " + i), event -> event)
                    .blockingAwait();
            assertThat(client.reader(STREAM, Serializers.utf8())
                            .events()
                            .take(EVENTS)
                            .map(event -> event.value())
                            .toList()
                            .blockingGet())
                    .doesNotHaveDuplicates();
        }
        assertThat(b.forwarder("store").accepted()).isPositive();
        assertThat(b.forwarder("bus").accepted()).isPositive();
        assertThat(b.server.addresses().store())
                .isEqualTo("127.0.0.1:" + b.forwarder("store").port());
    }

    private static String get(String uri) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(uri)).build();
        return HTTP.send(request, BodyHandlers.ofString()).body();
    }

    private static void assertMetricsExposed(Node node) throws IOException, InterruptedException {
        String metrics = get(node.http() + "/metrics");
        assertThat(metrics)
                .contains(
                        "headrace_node_ready 1.0\n",
                        "headrace_partition_serving{partition=\"segments-",
                        "headrace_log_append_seconds_bucket{le=",
                        "headrace_bus_sent_total{kind=\"segments\"}",
                        "headrace_cluster_nodes 2.0\n",
                        "headrace_storage_backlog_bytes{partition=\"segments-",
                        "headrace_storage_calls_total{operation=\"identity\",outcome=\"ok\"}",
                        "headrace_storage_call_seconds_bucket{operation=\"identity\"",
                        "headrace_storage_cache_misses_total{partition=\"segments-",
                        "headrace_controller_calls_total ");
        assertThat(metrics.lines().filter(line -> line.startsWith("headrace_store_events_total ")))
                .singleElement()
                .isNotEqualTo("headrace_store_events_total 0.0");
        assertThat(get(node.http() + "/health/live")).contains("live");
        assertThat(get(node.http() + "/health/ready")).contains("ready");
        assertThat(get(node.http() + "/nowhere")).contains("no resource exists at this path");
        assertThat(get(node.http() + "/metrics"))
                .contains(
                        "headrace_http_responses_total{class=\"2xx\"} ",
                        "headrace_http_responses_total{class=\"4xx\"} ");
    }

    private void assertDoctorReportsHealthy(Node a) throws InterruptedException {
        Settings settings = Settings.resolve(
                Map.of(
                        "zookeeper",
                        zooKeeper,
                        "tier2",
                        directory.resolve("tier2").toUri().toString()),
                Map.of(),
                null);
        Findings findings = new Doctor(settings, Optional.empty())
                .examine(Optional.of(Endpoint.parse(a.server.addresses().controller())));
        assertThat(findings.isHealthy()).as(findings.toTable()).isTrue();
        assertThat(findings.toTable())
                .contains("a, event bus", "b, controller", "b, store", "bookie", " ID ", "1/1/1 by default");
    }

    private void assertPartitionsMoveUnderLoad(Node a, Node b) throws Exception {
        CompletableFuture<Integer> requests = new CompletableFuture<>();
        CompletableFuture<Void> moved = new CompletableFuture<>();
        Thread user = new Thread(() -> {
            try {
                requests.complete(sendRequests(a, b, moved));
            } catch (Exception | AssertionError e) {
                requests.completeExceptionally(e);
            }
        });
        user.start();
        for (String drained : List.of("a", "b")) {
            command(commands -> commands.setWeight(drained, 0));
            awaitBalance();
            assertThat(view().owners()).doesNotContainValue(drained);
            command(commands -> commands.setWeight(drained, 1));
            awaitBalance();
        }
        moved.complete(null);
        assertThat(requests.get()).isGreaterThan(1);
    }

    /**
     * Alternates requests between both nodes until the future completes. At most one node owns the partition, but every
     * request must succeed.
     */
    private static int sendRequests(Node a, Node b, CompletableFuture<Void> end) throws Exception {
        int requests = 0;
        while (!end.isDone() || requests < 2) {
            Node node = requests % 2 == 0 ? a : b;
            String streams = node.http() + "/v1/scopes/" + STREAM.scope() + "/streams";
            // An internal retry of a completed creation returns 409, just like a client retry.
            assertThat(post(streams, newStream("n" + requests))).isIn(201, 409);
            HttpRequest get = HttpRequest.newBuilder(URI.create(streams + "/n" + requests))
                    .build();
            assertThat(HTTP.send(get, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
            requests++;
        }
        return requests;
    }

    private void assertUnreachablePeerReported(Node a, Node b) throws Exception {
        b.forwarder("bus").close();
        JsonObject unreachable;
        do {
            TimeUnit.MILLISECONDS.sleep(50);
            unreachable = new JsonObject(get(a.http() + "/health"))
                    .getJsonObject("cluster")
                    .getJsonObject("unreachable");
        } while (unreachable.isEmpty());
        String reason = "127.0.0.1:" + b.forwarder("bus").port() + ": connection refused";
        assertThat(unreachable.getString("b")).isEqualTo(reason);
        while (!command(commands -> commands.status(false)).contains("warning: a cannot reach b")) {
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }
}
