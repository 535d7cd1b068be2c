/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.server.health.PendingMoves;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.SessionFile;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class ClusterCommandsTest {
    private static final ClusterMetadata CLUSTER =
            new ClusterMetadata("c", Collections.nCopies(1024, 0), Collections.nCopies(1024, 0));

    private static Map<String, String> pendingMoves(Map<String, NodeInfo> nodes, Map<String, String> owners) {
        return PendingMoves.of(
                CLUSTER.segmentsPartitions(), CLUSTER.streamsPartitions(), new ClusterView(0, nodes, owners));
    }

    private static NodeInfo node(String id, int weight) {
        Endpoint endpoint = new Endpoint("here", 1);
        return new NodeInfo(id, endpoint, endpoint, endpoint, endpoint, weight);
    }

    @Test
    void reportsAllPartitionsAsPendingWithoutNodes() {
        assertThat(pendingMoves(Map.of(), Map.of())).containsOnlyKeys("segments-0", "streams-0");
    }

    @Test
    void computesMovesToAssignedNodes() {
        Map<String, String> owners = Map.of("segments-0", "a", "streams-0", "a");
        assertThat(pendingMoves(Map.of("a", node("a", 1)), Map.of("segments-0", "a")))
                .isEqualTo(Map.of("streams-0", "nobody -> a"));
        assertThat(pendingMoves(Map.of("a", node("a", 0), "b", node("b", 1)), owners))
                .isEqualTo(Map.of("segments-0", "a -> b", "streams-0", "a -> b"));
        assertThat(pendingMoves(Map.of("a", node("a", 0)), owners)).isEmpty();
    }

    @Test
    void showsDiskProblemsInStatus(@TempDir Path directory) throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("ensemble"));
                ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), 60_000);
                ZooKeeperRegistry registry = ZooKeeperRegistry.start(
                        ensemble.connectString(), 10_000, new SessionFile(directory.resolve("session"), "lock"))) {
            admin.getOrCreateMetadata(CLUSTER);
            registry.register(node("a", 1).withRejected(Set.of("segments-0")));
            registry.registered().toCompletableFuture().get();
            assertThat(run(ensemble, 0, "status"))
                    .contains("warning: a disk problem prevents node a from opening segments-0");
        }
    }

    @Test
    void recoversOnlyMissingBookies(@TempDir Path directory) throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("ensemble"));
                ClusterAdmin admin = ClusterAdmin.connect(ensemble.connectString(), 60_000)) {
            String running = admin.bookies().get(0).name();
            assertThat(recover(running, ensemble, 1)).contains(running + " is running", "stop it first");

            ensemble.startBookie(directory.resolve("bookie")).close();
            String lost = admin.missingBookies().get(0);
            assertThat(recover(lost, ensemble, 0)).contains(lost + " is declared lost");
            assertThat(admin.missingBookies()).isEmpty();
            assertThat(run(ensemble, 0, "recover")).contains("all ledgers are fully replicated");
            assertThat(run(ensemble, 0, "recover", "--check")).contains("all ledgers are fully replicated");
            assertThat(recover(lost, ensemble, 1))
                    .contains("bookie " + lost + " is not listed as missing; run headrace doctor");
        }
    }

    @Test
    void readsAddressFromConfigurationFile(@TempDir Path directory) throws Exception {
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("ensemble"))) {
            Path file = Files.writeString(directory.resolve("settings"), "zookeeper=" + ensemble.connectString());
            assertThat(run(Map.of(), 0, "recover", "--check", "--config", file.toString()))
                    .contains("all ledgers are fully replicated");
        }
    }

    private static String recover(String bookie, TestEnsemble ensemble, int exitCode) {
        return run(ensemble, exitCode, "recover", bookie);
    }

    private static String run(TestEnsemble ensemble, int exitCode, String... command) {
        return run(Map.of("HEADRACE_ZOOKEEPER", ensemble.connectString()), exitCode, command);
    }

    /** Runs a command and returns its output. */
    private static String run(Map<String, String> environment, int exitCode, String... command) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        List<String> arguments = new ArrayList<>(List.of("cluster"));
        arguments.addAll(List.of(command));
        assertThat(new Main(InputStream.nullInputStream(), out, out, environment).run(arguments.toArray(String[]::new)))
                .isEqualTo(exitCode);
        return output.toString(StandardCharsets.UTF_8);
    }
}
