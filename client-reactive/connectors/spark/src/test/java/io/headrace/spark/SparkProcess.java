/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.testkit.runner.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Launches a driver, master or worker process with the shaded connector jar and the test classes. */
final class SparkProcess {
    /** Matches the class path entries that are bundled in the shaded jar and not provided by Spark. */
    private static final Pattern IN_SHADED_JAR =
            Pattern.compile(".*/(classes|headrace-[^/]*\\.jar|io/vertx/.*|io/reactivex/.*)");

    private SparkProcess() {}

    static String classPath() throws IOException {
        try (Stream<Path> built = Files.list(Path.of("target").toAbsolutePath())) {
            Path jar = built.filter(
                            file -> file.getFileName().toString().matches("headrace-connector-spark-[^a-z]*\\.jar"))
                    .findFirst()
                    .orElseThrow(() -> new IOException("connector jar not found in target; run mvn package"));
            return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                    .filter(entry -> !IN_SHADED_JAR.matcher(entry).matches())
                    .collect(Collectors.joining(File.pathSeparator, jar + File.pathSeparator, ""));
        }
    }

    /**
     * Starts a program.
     *
     * @param directory the directory for the log file, which is named after the program
     * @param settings Spark settings, each as {@code name=value}
     */
    static Process start(Path directory, List<String> settings, String program, String... arguments)
            throws IOException {
        List<String> command = ChildJvm.command(
                "-Xmx1g",
                "-Djava.net.preferIPv4Stack=true",
                "-Dlogback.configurationFile=" + System.getProperty("logback.configurationFile", ""));
        settings.forEach(setting -> command.add("-D" + setting));
        command.addAll(List.of("-cp", classPath(), program));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        logFile(directory, program).toFile()));
        // Spark expects this directory when launching an executor, although the jars come from the class path.
        Files.createDirectories(directory.resolve("jars"));
        builder.environment().putAll(Map.of("SPARK_HOME", directory.toString(), "SPARK_SCALA_VERSION", "2.13"));
        return builder.start();
    }

    /** Returns a program's log file. */
    static Path logFile(Path directory, String program) {
        return directory.resolve(program.substring(program.lastIndexOf('.') + 1) + ".log");
    }
}
