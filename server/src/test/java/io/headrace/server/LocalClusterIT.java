/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.runner.ChildJvm;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster started with {@code headrace cluster start}. */
@Tag("long")
final class LocalClusterIT {
    private static final int MEMBERS = 3;

    @TempDir
    Path temporary;

    private final int hazelcastPort = TestPorts.next(3);

    @Test
    void survivesNodeLossAndStopsAllProcessesOnShutdown() throws Exception {
        List<ProcessHandle> members;
        try (ServerProcess cluster = start()) {
            String controllers = cluster.awaitReady().controller();
            assertAllPartitionsServe(cluster.awaitReady().http());
            assertThat(cluster.errorLines()).singleElement().asString().contains("Cluster ZooKeeper is at 127.0.0.1:");
            assertThat(temporary.resolve("data/member-1.log"))
                    .content()
                    .contains("node node-1 of cluster")
                    .doesNotContain("MiB of direct memory", "open file limit");
            assertThat(controllers.split(",", -1)).hasSize(3);
            assertThat(temporary.resolve("archive")).isNotEmptyDirectory();
            assertThat(temporary.resolve("data/tier2")).doesNotExist();
            members = ProcessHandle.of(cluster.pid()).orElseThrow().children().toList();
            assertThat(members).hasSize(MEMBERS);
            assertThat(members.get(0).info().arguments().map(List::of).orElseThrow())
                    .filteredOn(option -> option.startsWith("-Xmx"))
                    .as("the heap from HEADRACE_JAVA_OPTS comes last")
                    .endsWith("-Xmx512m");
            // A request to a slow node is retried, and the retry may find that the resource already exists.
            run("scope", "create", "s", "--if-absent", "--controller", controllers);
            run("stream", "create", "s/t", "--if-absent", "--controller", controllers);

            eventually(() ->
                    Files.readString(temporary.resolve("data/member-1.log")).contains("Joined Hazelcast"));
            assertThat(runEventBusExample("s/t"))
                    .contains("received tea\nreceived milk\nreceived bread\n", "checkpoint at");

            // Any member may fail.
            ProcessHandle node = members.stream()
                    .reduce((one, other) -> one.pid() > other.pid() ? one : other)
                    .orElseThrow();
            node.destroyForcibly();
            node.onExit().get(HANG_SECONDS, TimeUnit.SECONDS);
            run("bench", "write", "--stream", "s/t", "--seconds", "1", "--controller", controllers);
            cluster.terminate();
            cluster.awaitExit();
        }
        assertThat(members).noneMatch(ProcessHandle::isAlive);
    }

    private static void assertAllPartitionsServe(String nodes) throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        int total = 0;
        for (String node : nodes.split(",", -1)) {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + node + "/health"))
                    .build();
            JsonObject states =
                    new JsonObject(http.send(request, BodyHandlers.ofString()).body()).getJsonObject("partitions");
            assertThat(states.getMap().values()).as(node).hasSize(9).containsOnly("serving");
            total += states.size();
        }
        assertThat(total).isEqualTo(27);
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
                "--hazelcast-port",
                Integer.toString(hazelcastPort),
                "--http-port",
                "0");
    }

    /** Runs the example without any Headrace jar and returns its output. */
    private String runEventBusExample(String stream) throws Exception {
        String classPath;
        try (Stream<Path> jars = Files.list(Path.of(System.getProperty("headrace.distribution"), "lib"))) {
            classPath = jars.filter(
                            jar -> jar.getFileName().toString().matches("(vertx|netty|hazelcast|jackson-core).*"))
                    .map(Path::toString)
                    .collect(Collectors.joining(File.pathSeparator));
        }
        Path output = temporary.resolve("example.out");
        Path errors = temporary.resolve("example.err");
        Process example = new ProcessBuilder(ChildJvm.command(
                        "-cp",
                        classPath,
                        "../verticles/examples/OrdersOnEventBus.java",
                        stream,
                        "127.0.0.1:" + hazelcastPort))
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
        try {
            assertThat(example.waitFor()).as(Files.readString(errors)).isZero();
            return Files.readString(output);
        } finally {
            example.destroyForcibly();
        }
    }

    private void run(String... command) throws Exception {
        try (ServerProcess client = ServerProcess.start(temporary, command)) {
            assertThat(client.awaitExit()).as(client.toString()).isZero();
        }
    }
}
