/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the launcher on a simulated machine, with a {@code java} that prints its arguments. */
final class LauncherMemoryTest {
    @TempDir
    Path root;

    @BeforeEach
    void install() throws IOException {
        write(
                "headrace",
                Files.readString(Path.of("../headrace"))
                        .replace("/proc/", "proc/")
                        .replace("/sys/", "sys/"));
        write("lib/headrace-server.jar", "");
        write("java/release", "JAVA_VERSION=\"17\"");
        Files.setPosixFilePermissions(
                write("java/bin/java", "#!/bin/sh\necho \"$@\""), PosixFilePermissions.fromString("rwx------"));
    }

    @ParameterizedTest
    @CsvSource({
        "standalone, 1, 384m 384m",
        "standalone, 2, 512m 512m",
        "server, 3, 1024m 1024m",
        "server, 16, 2048m 4096m",
        "server, 512, 8192m 8192m",
        "doctor, 16, 2048m 4096m",
        "cluster rebuild, 16, 2048m 4096m",
        "cluster start, 16, 384m 384m"
    })
    void sizesEachCommandForMachine(String command, int gibibytes, String expected) throws Exception {
        assertThat(limits(command, gibibytes, "")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "0::/, memory.max, 8589934592, 1024m 2048m",
        "0::/slice/service, slice/memory.max, 8589934592, 1024m 2048m",
        "0::/, memory.max, max, 2048m 4096m",
        "4:memory:/docker/hidden, memory/memory.limit_in_bytes, 8589934592, 1024m 2048m",
        "4:memory:/, memory/memory.limit_in_bytes, 9223372036854771712, 2048m 4096m"
    })
    void followsControlGroupLimit(String group, String file, String limit, String expected) throws Exception {
        write("proc/self/cgroup", "1:cpu:/\n" + group);
        write("sys/fs/cgroup/" + file, limit);
        assertThat(limits("server", 16, "")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"server, -Xmx12g, 12g 1024m", "cluster start, -XX:MaxDirectMemorySize=2g, 384m 2g"})
    void doesNotScaleBesideExplicitLimit(String command, String options, String expected) throws Exception {
        assertThat(limits(command, 16, options)).isEqualTo(expected);
    }

    @Test
    void givesLocalNodesMoreMemoryUnlessLimitIsExplicit() throws Exception {
        assertThat(arguments("cluster start", 12, "")).contains("node.options=-Xmx512m,-XX:MaxDirectMemorySize=1024m ");
        assertThat(arguments("cluster start", 12, "-Xmx2g")).doesNotContain("node.options");
    }

    /** Returns the effective limits of the heap and of direct memory. */
    private String limits(String command, int gibibytes, String options) throws Exception {
        String arguments = arguments(command, gibibytes, options);
        return lastValue(arguments, "-Xmx") + " " + lastValue(arguments, "-XX:MaxDirectMemorySize=");
    }

    private String arguments(String command, int gibibytes, String options) throws Exception {
        write("proc/meminfo", "MemTotal: " + (gibibytes << 20) + " kB");
        ProcessBuilder launcher = new ProcessBuilder("sh", "-c", "bash headrace " + command).directory(root.toFile());
        launcher.environment().remove("JAVA_HOME");
        launcher.environment().put(ServerProcess.JAVA_OPTIONS_VARIABLE, options);
        try (ServerProcess process = ServerProcess.start(launcher, root, "launcher")) {
            assertThat(process.awaitExit()).as("%s", process).isZero();
            return process.output();
        }
    }

    private static String lastValue(String arguments, String option) {
        int start = arguments.lastIndexOf(option) + option.length();
        return arguments.substring(start, arguments.indexOf(' ', start));
    }

    private Path write(String name, String content) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content + "\n");
    }
}
