/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.membership.ClusterMembership;
import io.headrace.server.membership.ClusterState;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.net.TestPorts;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.SessionFile;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class ClusterNodeTest {

    /**
     * Simulates a shared directory that is mounted too late after a reboot. The empty mount point looks like valid
     * storage.
     */
    @Test
    void failsToStartWithDifferentStorage(@TempDir Path directory) throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"));
                ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), 60_000)) {
            admin.verifyStorage("that of the other nodes");
            assertThatThrownBy(() -> start(ensemble, directory.resolve("node"), directory.resolve("unmounted")))
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("that of the other nodes");
            assertThat(admin.view().nodes()).isEmpty();
        }
    }

    /** The checkpoint names of the two clusters would collide. */
    @Test
    void rejectsStorageOfAnotherCluster(@TempDir Path directory) throws Exception {
        Path shared = directory.resolve("shared");
        try (TestEnsemble first = TestEnsemble.start(directory.resolve("first"))) {
            start(first, directory.resolve("one"), shared).stop();
            // A node without configured partition counts adopts those of the cluster.
            start(first, directory.resolve("two"), shared, Map.of()).stop();
        }
        try (TestEnsemble second = TestEnsemble.start(directory.resolve("second"))) {
            assertThatThrownBy(() -> start(second, directory.resolve("three"), shared))
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("belongs to another cluster");
            start(second, directory.resolve("three"), directory.resolve("own")).stop();
        }
    }

    @Test
    void rejectsCopyOfRunningNode(@TempDir Path directory) throws Exception {
        Path shared = directory.resolve("shared");
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"));
                ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), 60_000)) {
            var original = start(ensemble, directory.resolve("node"), shared);
            try {
                Path copy = Files.createDirectory(directory.resolve("copy"));
                for (String file : List.of("lock", "node.properties", "session")) {
                    Files.copy(directory.resolve("node").resolve(file), copy.resolve(file));
                }
                var before = admin.view().incarnations();
                assertThatThrownBy(() -> start(ensemble, copy, shared).stop())
                        .hasMessageContaining("another node named");
                assertThat(admin.view().incarnations()).isEqualTo(before);
            } finally {
                original.stop();
            }
        }
    }

    @Test
    void rejectsCopyOfStorageUnlessItIsCurrentOrAccepted(@TempDir Path directory) throws Exception {
        Path shared = directory.resolve("shared");
        Path second = directory.resolve("second");
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"))) {
            start(ensemble, directory.resolve("first"), shared).stop();
            Path moved = DirectoryTrees.copy(shared, directory.resolve("moved"));
            var first = start(ensemble, directory.resolve("first"), moved);
            try {
                assertThatThrownBy(() -> start(ensemble, second, shared).stop()).hasMessageContaining("outdated copy");
            } finally {
                first.stop();
            }
            String message = String.valueOf(
                    catchThrowable(() -> start(ensemble, second, shared).stop()));
            Matcher token = Pattern.compile("tokens/\\S+").matcher(message);
            assertThat(token.find()).as(message).isTrue();
            Files.createFile(shared.resolve(token.group()));
            start(ensemble, second, shared).stop();
        }
    }

    private static Server<ServerAddresses> start(TestEnsemble ensemble, Path data, Path storage) {
        return start(
                ensemble,
                data,
                storage,
                Map.of("HEADRACE_SEGMENTS_PARTITIONS", "4", "HEADRACE_STREAMS_PARTITIONS", "1"));
    }

    private static Server<ServerAddresses> start(
            TestEnsemble ensemble, Path data, Path storage, Map<String, String> environment) {
        return ClusterNode.start(Settings.resolve(
                Map.of(
                        "data",
                        data.toString(),
                        "zookeeper",
                        ensemble.connectString(),
                        "bookies",
                        "1/1/1",
                        "tier2",
                        storage.toUri().toString(),
                        "controller-port",
                        "0",
                        "store-port",
                        "0",
                        "http-port",
                        "0",
                        "bus-port",
                        "0",
                        "cluster-manager",
                        "zookeeper"),
                environment,
                null));
    }

    /** Checked individually, both ports are free, and the later bind failure would be blamed on another process. */
    @Test
    void reportsDuplicatePortSettings(@TempDir Path directory) throws Exception {
        String port = Integer.toString(TestPorts.next());
        assertStartFails(
                directory,
                Map.of("controller-port", port, "bus-port", port),
                "--bus-port is " + port,
                "assign a different port");
    }

    private static void assertStartFails(Path data, Map<String, String> overrides, String... fragments) {
        Map<String, String> values = new HashMap<>(overrides);
        for (String port : List.of("controller-port", "store-port", "http-port", "bus-port")) {
            values.putIfAbsent(port, "0");
        }
        values.put("data", data.toString());
        values.put("zookeeper", "127.0.0.1:1");
        values.put("tier2", "file:///nowhere");
        Settings settings = Settings.resolve(values, Map.of(), null);
        assertThatThrownBy(() -> ClusterNode.start(settings))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll(fragments);
    }

    /** Otherwise the partitions would close while their dependencies are shutting down. */
    @Test
    void waitsForHandoverOnShutdown() throws Exception {
        String partition = NodePartitions.segmentsName(0);
        ClusterState state =
                new ClusterState("a", PartitionRouter.ofSegments(PartitionRouter.evenTable(1)), List.of(partition));
        state.onViewChanged(new ClusterView(1, Map.of(), Map.of(partition, "a")));
        CompletableFuture<Boolean> handedOver = new CompletableFuture<>();
        Thread shutdown = new Thread(() -> {
            try {
                handedOver.complete(
                        ClusterMembership.awaitHandedOver(state, "a", System.nanoTime() + TimeUnit.MINUTES.toNanos(1)));
            } catch (InterruptedException e) {
                handedOver.completeExceptionally(e);
            }
        });
        shutdown.start();
        while (shutdown.getState() != Thread.State.TIMED_WAITING) {
            assertThat(handedOver).isNotDone();
        }
        state.onViewChanged(new ClusterView(1, Map.of(), Map.of(partition, "b")));
        assertThat(handedOver.get()).isTrue();
    }

    /** Otherwise the partitions would be unavailable for longer than after a crash. */
    @Test
    void releasesPartitionsAfterHandoverTimeout(@TempDir Path directory) throws Exception {
        String partition = NodePartitions.segmentsName(0);
        ClusterState state =
                new ClusterState("a", PartitionRouter.ofSegments(PartitionRouter.evenTable(1)), List.of(partition));
        Endpoint endpoint = new Endpoint("here", 1);
        NodeInfo self = new NodeInfo("a", endpoint, endpoint, endpoint, endpoint, 1);
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"));
                ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), 60_000);
                ZooKeeperRegistry registry = ZooKeeperRegistry.start(
                        ensemble.connectString(), 30_000, new SessionFile(directory.resolve("session"), "lock"))) {
            registry.listen(state);
            registry.register(self);
            registry.registered().toCompletableFuture().get();
            CompletableFuture<Boolean> claimed = new CompletableFuture<>();
            registry.claim(1, partition, claimed::complete);
            assertThat(claimed.get()).isTrue();
            while (state.view().owners().isEmpty()) {
                Thread.onSpinWait();
            }
            ClusterMembership.handOver(registry, self, () -> {}, state);
            assertThat(admin.view().owners()).isEmpty();
            assertThat(state.storeOf("scope/stream/0.#epoch.0")).isCompletedWithValue(Optional.empty());
        }
    }
}
