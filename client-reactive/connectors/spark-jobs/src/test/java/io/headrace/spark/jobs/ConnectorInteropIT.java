/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark.jobs;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.connector.HeadraceServer;
import io.headrace.testkit.process.ProcessTree;
import io.headrace.testkit.runner.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests Spark's interoperability with Flink, the Pravega client and the CLI. Each runs in a separate process with its
 * packaged jars.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("soak")
final class ConnectorInteropIT {
    private static final Path CONNECTORS = Path.of("..").toAbsolutePath().normalize();
    private static final Path HEADRACE = Path.of(System.getProperty("headrace.distribution"), "headrace");
    private static final int KEYS = 20;

    private final Path directory;
    private final HeadraceServer server;
    private final SparkSession spark;

    ConnectorInteropIT(@TempDir Path directory) throws Exception {
        this.directory = directory;
        server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")));
        spark = SparkSession.builder()
                .master("local[2]")
                .config("spark.driver.bindAddress", "127.0.0.1")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.ui.enabled", false)
                .config("spark.sql.shuffle.partitions", 2)
                .config("spark.sql.streaming.realTimeMode.allowlistCheck", false)
                .config("spark.sql.streaming.realTimeMode.minBatchDuration", 1000)
                .config(
                        "spark.sql.warehouse.dir",
                        directory.resolve("warehouse").toString())
                .getOrCreate();
        headrace("scope", "create", "shop");
    }

    @AfterAll
    void stop() {
        spark.stop();
        server.close();
    }

    @Test
    void interoperatesWithFlinkAndPravegaClient() throws Exception {
        List<String> events = events(0, 50);
        Files.write(directory.resolve("events"), events);
        for (String stream : List.of("by-flink", "by-spark", "by-client")) {
            headrace("stream", "create", "shop/" + stream, "--format", "values", "--segments", "3");
        }
        spark.createDataset(events, Encoders.STRING())
                .coalesce(1)
                .selectExpr("split(value, ':')[0] AS key", "value")
                .write()
                .format("headrace")
                .option("controller", server.controller())
                .option("stream", "shop/by-spark")
                .mode("append")
                .save();
        flink("by-flink");
        exchange(
                classPath("../../server/compatibility", "classpath.txt"),
                "io.headrace.compatibility.StreamExchangeProgram",
                "by-client",
                "by-flink",
                "by-spark");
        assertThat(byKey(consumeOutput("by-flink"))).isEqualTo(byKey(events));
        assertThat(byKey(consumeOutput("by-spark"))).isEqualTo(byKey(events));

        flink("-", "by-spark", "by-client");
        assertThat(byKey(consumeOutput("by-spark"))).isEqualTo(byKey(events));
        assertThat(byKey(consumeOutput("by-client"))).isEqualTo(byKey(events));

        assertThat(byKey(values("by-flink"))).isEqualTo(byKey(events));
        assertThat(byKey(values("by-client"))).isEqualTo(byKey(events));
        // All clients must route keys identically, or per-key order would break in a shared stream.
        assertThat(segments("by-flink")).isEqualTo(segments("by-client"));
        assertThat(segments("by-spark")).isEqualTo(segments("by-client"));
    }

    @Test
    void deliversEventsAcrossSplitAndMergeInRealTimeMode() throws Exception {
        headrace("stream", "create", "shop/followed", "--format", "values");
        headrace("stream", "create", "shop/copy", "--format", "values");
        StreamingQuery query = spark.readStream()
                .format("headrace")
                .option("controller", server.controller())
                .option("subscribe", "shop/followed")
                .option("startingOffsets", "earliest")
                .load()
                .selectExpr("value")
                .writeStream()
                .format("headrace")
                .option("controller", server.controller())
                .option("stream", "shop/copy")
                .option("exactlyOnce", false)
                .option("checkpointLocation", directory.resolve("checkpoint").toString())
                .option("asyncProgressTrackingEnabled", false)
                .outputMode("update")
                .trigger(Trigger.RealTime(3, TimeUnit.SECONDS))
                .start();
        try {
            writeAndAwaitCopy(query, 0, 10);
            headrace("stream", "scale", "shop/followed", "--segments", "2");
            writeAndAwaitCopy(query, 10, 20);
            headrace("stream", "scale", "shop/followed", "--segments", "1");
            writeAndAwaitCopy(query, 20, 30);
        } finally {
            query.stop();
        }
        assertThat(query.exception().isEmpty()).isTrue();
        assertThat(byKey(values("copy"))).isEqualTo(byKey(events(0, 30)));
    }

    /** Writes events and waits for the copy. Uses the CLI because the query occupies all of Spark's cores. */
    private void writeAndAwaitCopy(StreamingQuery query, int from, int to) throws Exception {
        Path file = Files.write(directory.resolve("more"), events(from, to));
        headrace("write", "shop/followed", "--key", "^[^:]*", file.toString());
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(3);
        while (headrace("read", "shop/copy").size() < to * KEYS) {
            assertThat(query.exception().isEmpty()).as("%s", query.exception()).isTrue();
            assertThat(System.nanoTime()).as("copy deadline").isLessThan(end);
        }
    }

    /** Generates {@code key:number} events with non-ASCII keys, to expose charset differences. */
    private static List<String> events(int from, int to) {
        return IntStream.range(from * KEYS, to * KEYS)
                .mapToObj(i -> "Mühle " + i % KEYS + ":" + i / KEYS)
                .toList();
    }

    private static Map<String, List<String>> byKey(List<String> events) {
        return events.stream().collect(Collectors.groupingBy(event -> event.substring(0, event.indexOf(':'))));
    }

    private Dataset<Row> read(String stream) {
        return spark.read()
                .format("headrace")
                .option("controller", server.controller())
                .option("subscribe", "shop/" + stream)
                .load();
    }

    private List<String> values(String stream) {
        return read(stream)
                .selectExpr("CAST(value AS STRING)")
                .as(Encoders.STRING())
                .collectAsList();
    }

    /** Returns each event's segment ID. */
    private Map<String, Long> segments(String stream) {
        return read(stream).selectExpr("CAST(value AS STRING)", "segment").collectAsList().stream()
                .collect(Collectors.toMap(row -> row.getString(0), row -> row.getLong(1)));
    }

    /** Returns the events that a program read from a stream, and deletes its output file. */
    private List<String> consumeOutput(String stream) throws IOException {
        List<String> events = Files.readAllLines(directory.resolve(stream));
        Files.delete(directory.resolve(stream));
        return events;
    }

    private void flink(String... streams) throws Exception {
        try (Stream<Path> built = Files.list(CONNECTORS.resolve("flink/target"))) {
            Path jar = built.filter(
                            file -> file.getFileName().toString().matches("headrace-connector-flink-[^a-z]*\\.jar"))
                    .findFirst()
                    .orElseThrow();
            exchange(
                    jar + File.pathSeparator + classPath("flink", "libraries.txt"),
                    "io.headrace.flink.StreamExchangeProgram",
                    streams);
        }
    }

    /** Returns the test class path of another module. */
    private static String classPath(String module, String libraryList) throws IOException {
        Path built = CONNECTORS.resolve(module).resolve("target");
        return built.resolve("test-classes")
                + File.pathSeparator
                + Files.readString(built.resolve(libraryList)).strip();
    }

    /** Runs a program that writes the {@code events} file to the first stream and reads the other streams. */
    private void exchange(String classPath, String program, String... streams) throws Exception {
        List<String> command = ChildJvm.command(
                "-Xmx1g",
                // The Pravega client sizes its thread pools by CPU count and starves with only two.
                "-XX:ActiveProcessorCount=8",
                "-Djava.net.preferIPv4Stack=true",
                "-Dlogback.configurationFile=" + System.getProperty("logback.configurationFile"),
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED");
        command.addAll(List.of("-cp", classPath, program, server.controller(), "shop", "events"));
        command.addAll(List.of(streams));
        run(command);
    }

    private List<String> headrace(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(HEADRACE.toString()));
        command.addAll(List.of(arguments));
        command.addAll(List.of("--controller", server.controller().substring("tcp://".length())));
        return run(command);
    }

    /** Runs a command and returns its standard output. */
    private List<String> run(List<String> command) throws Exception {
        Path output = directory.resolve("output");
        Path errors = directory.resolve("errors");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
        try {
            boolean hasExited = process.waitFor(HANG_SECONDS, TimeUnit.SECONDS);
            assertThat(hasExited && process.exitValue() == 0)
                    .as("process succeeded; stderr: %s", Files.readString(errors))
                    .isTrue();
            return Files.readAllLines(output);
        } finally {
            ProcessTree.kill(process);
        }
    }
}
