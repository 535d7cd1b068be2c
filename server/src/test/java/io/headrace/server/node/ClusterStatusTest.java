/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.TestServer;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.doctor.Findings;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.net.TestPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that cluster-wide commands report the faults of every node. */
@Tag("long")
final class ClusterStatusTest {
    @TempDir
    Path directory;

    @Test
    void reportsPartitionThatAnotherNodeCannotOpen() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, InProcessCluster.SMALL)) {
            cluster.startEnsemble();
            cluster.startNode();
            cluster.createStream("s/a");
            cluster.startNode();
            cluster.expect(0, "cluster rebalance");
            String doctor = "doctor --controller " + cluster.firstNode().controller();
            assertThat(cluster.awaitOutput(doctor, " 0 problems").exitCode()).isZero();
            assertThat(cluster.expect(0, "tier")).contains("node-0", "node-1");

            cluster.stopNodes();
            cluster.corruptLogDescriptor("segments-0");
            cluster.startNode();
            ServerAddresses second = cluster.startNode();
            cluster.expect(0, "cluster drain node-0");
            String reason = "node-1, segments-0";
            assertThat(cluster.awaitOutput("cluster status", reason).output())
                    .contains("descriptor of log segments-0", "partitions not serving: 1");
            assertThat(cluster.expect(
                            1, "doctor --controller " + cluster.firstNode().controller()))
                    .contains(reason);
            Findings withoutZooKeeper = new Doctor(Settings.resolve(Map.of(), Map.of(), null), Optional.empty())
                    .examine(Optional.of(Endpoint.parse(cluster.firstNode().controller())));
            assertThat(withoutZooKeeper.toTable()).containsPattern("PROBLEM +" + reason);
            assertThat(get(second, "/health")).contains("partition_unavailable", "descriptor of log segments-0");
            assertThat(get(second, "/metrics")).contains("headrace_problems{kind=\"partition_unavailable\"} 1.0");
        }
    }

    @Test
    void doctorReportsFailingStorageOfSingleServer() throws Exception {
        try (TestServer server = TestServer.in(directory)) {
            Doctor doctor = new Doctor(Settings.resolve(Map.of(), Map.of(), null), Optional.empty());
            Optional<Endpoint> controller =
                    Optional.of(Endpoint.parse(server.controller().getAuthority()));
            assertThat(doctor.examine(controller).isHealthy()).isTrue();
            Files.move(directory.resolve("tier2"), directory.resolve("unmounted"));
            while (doctor.examine(controller).isHealthy()) {
                TimeUnit.SECONDS.sleep(1);
            }
            assertThat(doctor.examine(controller).toTable()).containsPattern("PROBLEM +long-term storage");
        }
    }

    @Test
    void doctorProbesConfiguredStorage() throws Exception {
        Settings settings = Settings.resolve(
                Map.of("data", directory.toString(), "tier2", "hdfs://127.0.0.1:" + TestPorts.next() + "/nothing"),
                Map.of(),
                null);
        assertThat(new Doctor(settings, Optional.empty())
                        .examine(Optional.empty())
                        .toTable())
                .containsPattern("PROBLEM +long-term storage");
    }

    private static String get(ServerAddresses node, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + node.http() + path))
                .build();
        return HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body();
    }
}
