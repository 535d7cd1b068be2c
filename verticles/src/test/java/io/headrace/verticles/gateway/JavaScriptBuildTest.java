/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.runner.Prerequisites.requireProgram;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that the committed console and client bundles match their sources, and runs the client's own tests. Requires Node.js, and npm packages that are installed
 * or downloadable.
 */
@Tag("long")
final class JavaScriptBuildTest {
    private static final Path CONSOLE = Path.of("console");
    private static final Path CLIENT = Path.of("../client-reactive/typescript");
    private static final Path BUILT = Path.of("src/main/resources/io/headrace/verticles/gateway");

    @TempDir
    Path temporary;

    @Test
    void consoleMatchesFreshBuild() throws Exception {
        assertUpToDate(CONSOLE, BUILT.resolve("console"));
    }

    @Test
    void clientMatchesFreshBuild() throws Exception {
        assertUpToDate(CLIENT, BUILT.resolve("client"));
    }

    @Test
    void clientPassesUnitTestsAndPacksWithTypes() throws Exception {
        install(CLIENT);
        assertThat(tryRun(CLIENT, "npm", "test")).as("npm test").isTrue();
        assertThat(tryRun(CLIENT, "npm", "pack", "--dry-run", "--json"))
                .as("npm pack")
                .isTrue();
        assertThat(Files.readString(temporary.resolve("output")))
                .contains("dist/index.js", "dist/index.d.ts", "LICENSE");
    }

    private void install(Path sources) throws Exception {
        if (!Files.exists(sources.resolve("node_modules/esbuild"))) {
            requireProgram(
                    tryRun(sources, "npm", "ci", "--no-audit", "--no-fund"),
                    "Node.js or the npm packages are not available");
        }
    }

    private void assertUpToDate(Path sources, Path built) throws Exception {
        install(sources);
        Path rebuilt = temporary.resolve("rebuilt");
        assertThat(tryRun(sources, "node", "build.js", rebuilt.toString())).isTrue();
        assertThat(names(built)).isEqualTo(names(rebuilt));
        for (String name : names(rebuilt)) {
            assertThat(Files.readString(built.resolve(name)))
                    .as(name + " is out of date; run npm run build in " + sources)
                    .isEqualTo(Files.readString(rebuilt.resolve(name)));
        }
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    /** Runs a command and returns whether it succeeded within the timeout. */
    private boolean tryRun(Path directory, String... command) throws Exception {
        Path output = temporary.resolve("output");
        try {
            Process process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            boolean hasExited = process.waitFor(HANG_SECONDS, TimeUnit.SECONDS);
            process.destroyForcibly();
            if (!hasExited || process.exitValue() != 0) {
                System.err.println(Files.readString(output, StandardCharsets.UTF_8));
            }
            return hasExited && process.exitValue() == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
