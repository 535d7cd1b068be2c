/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the launcher in a simulated source tree, whose build ends once the file {@code finish} exists. */
final class LauncherBuildTest {
    @TempDir
    Path root;

    @BeforeEach
    void install() throws IOException {
        writeProgram("headrace", Files.readString(Path.of("../headrace")));
        writeProgram("java/bin/java", "#!/bin/sh");
        writeProgram("java/bin/javac", "#!/bin/sh");
        writeProgram("server/target/headrace/headrace", "#!/bin/sh");
        writeProgram("bin/mvn", """
                #!/bin/sh
                [ "$2" != -version ] || exec echo "Apache Maven 3.10.0"
                echo started >>builds
                until [ -e finish ]; do sleep 0.05; done
                mkdir -p server/target/headrace/lib
                touch server/target/headrace/lib/headrace-server.jar
                """);
        Files.writeString(root.resolve("java/release"), "JAVA_VERSION=\"17\"");
        Files.createFile(root.resolve("pom.xml"));
        Files.createFile(root.resolve("builds"));
    }

    @Test
    void waitsForBuildOfAnotherCommand() throws Exception {
        try (ServerProcess first = launch("first")) {
            eventually(() -> builds().size() == 1);
            try (ServerProcess second = launch("second")) {
                eventually(() -> builds().size() > 1 || second.toString().contains("waiting for the build"));
                Files.createFile(root.resolve("finish"));

                assertThat(first.awaitExit()).as("%s", first).isZero();
                assertThat(second.awaitExit()).as("%s", second).isZero();
            }
        }
        assertThat(builds()).hasSize(1);
    }

    @Test
    void buildsAfterKilledBuild() throws Exception {
        try (ServerProcess killed = launch("killed")) {
            eventually(() -> builds().size() == 1);
            killed.kill();
        }
        Files.createFile(root.resolve("finish"));

        try (ServerProcess next = launch("next")) {
            assertThat(next.awaitExit()).as("%s", next).isZero();
        }
        assertThat(builds()).hasSize(2);
    }

    private List<String> builds() throws IOException {
        return Files.readAllLines(root.resolve("builds"));
    }

    private ServerProcess launch(String name) throws IOException {
        ProcessBuilder launcher = new ProcessBuilder("bash", "headrace", "--version").directory(root.toFile());
        launcher.environment().remove("JAVA_HOME");
        launcher.environment().merge("PATH", root.resolve("bin") + ":", (path, first) -> first + path);
        return ServerProcess.start(launcher, root, name);
    }

    private void writeProgram(String name, String content) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(Files.writeString(file, content), PosixFilePermissions.fromString("rwx------"));
    }
}
