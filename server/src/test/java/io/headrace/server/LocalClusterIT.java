/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster started with {@code headrace cluster start}. */
@Timeout(300)
@Tag("long")
final class LocalClusterIT {
    private static final int MEMBERS = 7;

    @TempDir
    Path temporary;

    @Test
    void survivesNodeLossAndStopsAllProcessesOnShutdown() throws Exception {
        List<ProcessHandle> members;
        try (ServerProcess cluster = start()) {
            String controllers = cluster.awaitReady().controller();
            assertThat(cluster.errorLines()).singleElement().asString().contains("Cluster ZooKeeper is at 127.0.0.1:");
            assertThat(temporary.resolve("data/node-1.log")).content().contains("node node-1 of cluster");
            assertThat(controllers.split(",", -1)).hasSize(3);
            assertThat(temporary.resolve("archive")).isNotEmptyDirectory();
            assertThat(temporary.resolve("data/tier2")).doesNotExist();
            members = ProcessHandle.of(cluster.pid()).orElseThrow().children().toList();
            assertThat(members).hasSize(MEMBERS);
            // A request to a slow node is retried, and the retry may find that the resource already exists.
            run("scope", "create", "s", "--if-absent", "--controller", controllers);
            run("stream", "create", "s/t", "--if-absent", "--controller", controllers);

            // The most recently started process is a node.
            ProcessHandle node = members.stream()
                    .reduce((one, other) -> one.pid() > other.pid() ? one : other)
                    .orElseThrow();
            node.destroyForcibly();
            node.onExit().get(30, TimeUnit.SECONDS);
            run("bench", "write", "--stream", "s/t", "--seconds", "1", "--controller", controllers);
            cluster.terminate();
            cluster.awaitExit();
        }
        assertThat(members).noneMatch(ProcessHandle::isAlive);
    }

    private ServerProcess start() throws Exception {
        return ServerProcess.start(
                temporary,
                "cluster",
                "start",
                "--tier2",
                temporary.resolve("archive").toUri().toString(),
                "--data",
                temporary.resolve("data").toString(),
                "--controller-port",
                "0",
                "--store-port",
                "0",
                "--http-port",
                "0");
    }

    private void run(String... command) throws Exception {
        try (ServerProcess client = ServerProcess.start(temporary, command)) {
            assertThat(client.awaitExit()).as(client.toString()).isZero();
        }
    }
}
