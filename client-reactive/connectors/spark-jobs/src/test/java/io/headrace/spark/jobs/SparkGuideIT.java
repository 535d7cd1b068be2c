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
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Test;

/**
 * Runs the commands, statements and programs in {@code docs/guides/spark.md} in order and compares their output with
 * the guide.
 */
final class SparkGuideIT {
    private static final Path ROOT = Path.of("../../..").toAbsolutePath().normalize();
    private static final Path DISTRIBUTION = Path.of(System.getProperty("headrace.distribution"));
    private static final Pattern BLOCK = Pattern.compile("(?s)\n```(\\w*)\n(.*?)```\n");
    private static final String ADDRESS = "tcp://127.0.0.1:9090";

    private Path directory = Path.of("");

    @Test
    void producesDocumentedOutput() throws Exception {
        directory = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "jobs");
        setUpWorkingDirectory();
        List<MatchResult> blocks = BLOCK.matcher(Files.readString(ROOT.resolve("docs/guides/spark.md")))
                .results()
                .toList();
        assertThat(blocks).hasSizeGreaterThan(4);
        try (HeadraceServer server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")))) {
            String printed = "";
            for (MatchResult block : blocks) {
                String text = block.group(2);
                switch (block.group(1)) {
                    case "sql" -> printed = runStatements(text.replace(ADDRESS, server.controller()));
                    case "java" ->
                        assertThat(Files.readString(ROOT.resolve("client-reactive/examples/spark/LargeOrders.java")))
                                .endsWith("\n" + text);
                    default -> {
                        if (text.startsWith("$ ")) {
                            runCommands(text, server);
                        } else {
                            assertThat(printed).isEqualTo(text);
                        }
                    }
                }
            }
        }
    }

    /**
     * Sets up the working directory for the guide's commands. Simulates a Spark installation using the class path
     * without test-only jars.
     */
    private void setUpWorkingDirectory() throws IOException {
        Files.createSymbolicLink(directory.resolve("headrace"), DISTRIBUTION.resolve("headrace"));
        Path examples =
                Files.createDirectory(directory.resolve("client-reactive")).resolve("examples");
        Files.createSymbolicLink(examples, ROOT.resolve("client-reactive/examples"));
        Path jars = Files.createDirectories(directory.resolve("spark/jars"));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            Path jar = Path.of(entry);
            String name = jar.getFileName().toString();
            if (name.startsWith("headrace-connector-spark-0")) {
                Files.createSymbolicLink(directory.resolve(name), jar);
            } else if (name.endsWith(".jar") && !name.startsWith("headrace") && !name.startsWith("logback")) {
                Files.createSymbolicLink(jars.resolve(name), jar);
            }
        }
    }

    private String runStatements(String statements) throws IOException {
        StringBuilder printed = new StringBuilder();
        try (SparkSession spark = SparkSession.builder()
                .master("local[2]")
                .config("spark.driver.bindAddress", "127.0.0.1")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.ui.enabled", false)
                .config("spark.sql.shuffle.partitions", 2)
                .config(
                        "spark.sql.warehouse.dir",
                        directory.resolve("warehouse").toString())
                .getOrCreate()) {
            for (String statement : statements.split(";\n", 0)) {
                for (Row row : spark.sql(statement).collectAsList()) {
                    printed.append(row.mkString("\t")).append('\n');
                }
            }
        }
        return printed.toString();
    }

    /** Runs a shell transcript, in which each one-line command is followed by its expected output. */
    private void runCommands(String session, HeadraceServer server) throws Exception {
        for (String command : ("\n" + session).split("\n\\$ ", -1)) {
            if (!command.isBlank()) {
                String line = command.lines().findFirst().orElseThrow();
                String expected = command.lines().skip(1).collect(Collectors.joining("\n"));
                assertThat(run(line, server)).as(line).isEqualTo(expected);
            }
        }
    }

    private String run(String line, HeadraceServer server) throws Exception {
        Path output = directory.resolve("output");
        Path errors = directory.resolve("errors");
        String command = line.startsWith("java ") ? line + " " + server.controller() : line;
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", command)
                .directory(directory.toFile())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile());
        builder.environment().put("SPARK_HOME", directory.resolve("spark").toString());
        builder.environment().put("JDK_JAVA_OPTIONS", ChildJvm.OPTIONS);
        builder.environment().put("SPARK_LOCAL_IP", "127.0.0.1");
        builder.environment().put("HEADRACE_CONTROLLER", server.controller().substring("tcp://".length()));
        Process process = builder.start();
        try {
            assertThat(process.waitFor(HANG_SECONDS, TimeUnit.SECONDS))
                    .as("%s exited", line)
                    .isTrue();
            assertThat(process.exitValue()).as(Files.readString(errors)).isZero();
            return Files.readString(output).strip();
        } finally {
            ProcessTree.kill(process);
        }
    }
}
