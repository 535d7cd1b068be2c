/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark.jobs;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.connector.HeadraceServer;
import io.headrace.testkit.process.ProcessTree;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that {@code spark-submit --packages} resolves the connector from a Maven repository. Artifacts referenced by
 * the parent POM come from Maven Central, as they do for users.
 */
@Tag("soak")
public final class PackagesIT {
    private static final Path CONNECTORS = Path.of("..").toAbsolutePath().normalize();
    private static final String NAME = "headrace-connector-spark";

    /** Reads a nonexistent stream. Public because Spark can launch only public classes. */
    public static final class Job {
        private Job() {}

        public static void main(String[] args) throws IOException {
            try (SparkSession spark = SparkSession.builder().getOrCreate()) {
                spark.read()
                        .format("headrace")
                        .option("controller", args[0])
                        .option("subscribe", "shop/none")
                        .load()
                        .show();
            }
        }
    }

    @Test
    void resolvesConnectorByMavenCoordinates(@TempDir Path directory) throws Exception {
        Path jar = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .map(Path::of)
                .filter(entry -> entry.getFileName().toString().startsWith(NAME + "-"))
                .findFirst()
                .orElseThrow();
        String version = jar.getFileName().toString().replace(NAME + "-", "").replace(".jar", "");
        Path repository = directory.resolve("repository");
        install(repository, "headrace-parent", version, CONNECTORS.resolve("../../pom.xml"));
        install(repository, "headrace-connectors", version, CONNECTORS.resolve("pom.xml"));
        install(repository, NAME, version, CONNECTORS.resolve("spark/target/dependency-reduced-pom.xml"));
        install(repository, NAME, version, jar);

        Path log = directory.resolve("submit.log");
        try (HeadraceServer server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")))) {
            ProcessBuilder submit = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-cp",
                            sparkClassPath(),
                            "org.apache.spark.deploy.SparkSubmit",
                            "--master",
                            "local[1]",
                            "--conf",
                            "spark.jars.ivy=" + directory.resolve("ivy"),
                            "--repositories",
                            repository.toUri().toString(),
                            "--packages",
                            "io.headrace:" + NAME + ":" + version,
                            // Provided by Spark.
                            "--exclude-packages",
                            "org.slf4j:slf4j-api,org.jspecify:jspecify",
                            "--class",
                            Job.class.getName(),
                            "spark-internal",
                            server.controller())
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile());
            submit.environment().put("SPARK_LOCAL_IP", "127.0.0.1");
            Process process = submit.start();
            try {
                assertThat(process.waitFor(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
            } finally {
                ProcessTree.kill(process);
            }
        }
        assertThat(Files.readString(log)).contains("stream shop/none does not exist");
    }

    private static void install(Path repository, String artifact, String version, Path file) throws IOException {
        Path directory = Files.createDirectories(repository.resolve(Path.of("io", "headrace", artifact, version)));
        String type = file.toString().endsWith(".jar") ? ".jar" : ".pom";
        Files.copy(file, directory.resolve(artifact + "-" + version + type));
    }

    private static String sparkClassPath() {
        return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !Path.of(entry).getFileName().toString().matches("(headrace|logback)-.*"))
                .collect(Collectors.joining(File.pathSeparator));
    }
}
