/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.bridge.BridgeVerticle;
import io.headrace.bridge.member.WorkerRouter;
import io.headrace.client.HeadraceClient;
import io.headrace.codecs.node.Endpoint;
import io.headrace.server.Await;
import io.headrace.server.StartedComponents;
import io.headrace.server.membership.ClusterMembership;
import io.headrace.server.membership.ClusterState;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.bus.OwnershipPublisher;
import io.headrace.verticles.cluster.ApplicationDirectory;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.hazelcast.HazelcastDirectory;
import io.headrace.verticles.hazelcast.HazelcastOptions;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens a node's event bus to applications: runs the Hazelcast member, the bridge and the ownership notifications. */
final class ApplicationBus {
    private static final Logger LOG = LoggerFactory.getLogger(ApplicationBus.class);

    private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(3);
    private static final long WITHDRAW_TIMEOUT_MILLIS = 500;
    private static final long CHECK_MILLIS = 30_000;

    private final HazelcastOptions options;
    private final HazelcastDirectory directory;
    private final ClusterState state;

    // Confined to the timer's event loop.
    private List<String> missingAtLastCheck = List.of();
    private List<String> reportedMissing = List.of();

    private ApplicationBus(HazelcastOptions options, ClusterState state) {
        this.options = options;
        this.directory = new HazelcastDirectory(options);
        this.state = state;
    }

    /** Returns empty if the node does not use Hazelcast. */
    static Optional<ApplicationBus> create(
            Settings settings, ListenerConfig config, ClusterMembership.Member self, ClusterState state)
            throws IOException {
        if (settings.get(Settings.SECURITY).isSecured()
                || settings.get(Settings.CLUSTER_MANAGER) != Settings.ClusterManager.HAZELCAST) {
            return Optional.empty();
        }
        int port = settings.get(Settings.HAZELCAST_PORT);
        if (port == 0) {
            // Hazelcast needs its advertised port before it binds.
            try (ServerSocket socket = new ServerSocket(0, 1, settings.get(Settings.HOST))) {
                port = socket.getLocalPort();
            }
        }
        HazelcastOptions options = new HazelcastOptions(
                settings.get(Settings.HAZELCAST_CLUSTER_NAME).orElse("headrace"),
                self.facts().id(),
                self.node(),
                config.bind(),
                port,
                config.of(Settings.ADVERTISED_HAZELCAST, port),
                () -> state.view().nodes().values().stream()
                        .flatMap(node -> node.hazelcast().stream())
                        .toList());
        return Optional.of(new ApplicationBus(options, state));
    }

    ApplicationDirectory directory() {
        return directory;
    }

    Endpoint advertised() {
        return options.advertised();
    }

    /**
     * Starts serving applications without waiting for Hazelcast.
     *
     * @param gatewayClient the client for the bridge, or empty if the node is not a gateway
     */
    void start(Vertx vertx, Optional<HeadraceClient> gatewayClient, WorkerRouter workers, StartedComponents started)
            throws InterruptedException {
        started.add("Hazelcast", directory, HazelcastDirectory::close);
        if (gatewayClient.isPresent()) {
            String id = Await.result(
                    "starting the bridge",
                    vertx.deployVerticle(BridgeVerticle.forNode(gatewayClient.get(), workers)),
                    STARTUP_TIMEOUT);
            started.add("bridge", id, i -> Await.stopped("stopping the bridge", vertx.undeploy(i), SHUTDOWN_TIMEOUT));
            started.add("bridge addresses", directory, ApplicationBus::withdraw);
        }
        OwnershipPublisher ownership =
                new OwnershipPublisher(options.nodeId(), () -> state.isCurrent() ? state.view() : ClusterView.EMPTY);
        Await.result("starting ownership notifications", vertx.deployVerticle(ownership), STARTUP_TIMEOUT);
        vertx.setPeriodic(CHECK_MILLIS, timer -> reportMissingNodes());
        directory.start();
    }

    private static void withdraw(HazelcastDirectory directory) throws InterruptedException {
        try {
            directory.withdrawAll().get(WITHDRAW_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("Failed to withdraw the bridge's addresses; they are removed when this node leaves Hazelcast", e);
        }
    }

    /** Warns about nodes that are missing in two consecutive checks, which excludes nodes that are starting. */
    private void reportMissingNodes() {
        List<String> missing = missingNodes(directory.status());
        List<String> lasting =
                missing.stream().filter(missingAtLastCheck::contains).toList();
        if (!reportedMissing.containsAll(lasting)) {
            LOG.warn(
                    "Nodes {} are not in this node's Hazelcast cluster, which affects only the event bus API. Check"
                            + " --hazelcast-port, --advertised-hazelcast, --hazelcast-cluster-name and the network",
                    lasting);
        }
        missingAtLastCheck = missing;
        reportedMissing = lasting;
    }

    private List<String> missingNodes(HazelcastDirectory.Status status) {
        return state.view().nodes().values().stream()
                .filter(node -> node.hazelcast().isPresent() && !status.nodes().contains(node.id()))
                .map(NodeInfo::id)
                .sorted()
                .toList();
    }

    /** Returns the Hazelcast section of {@code /health}. Thread-safe. */
    JsonObject toJson() {
        HazelcastDirectory.Status status = directory.status();
        JsonObject json = JsonObject.of("address", advertised().toString())
                .put("applications", status.applications())
                .put("missingNodes", new JsonArray(missingNodes(status)));
        status.error().ifPresent(error -> json.put("error", error));
        return json;
    }
}
