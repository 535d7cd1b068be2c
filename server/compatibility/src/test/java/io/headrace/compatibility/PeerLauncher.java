/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.runner.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * Launches the reactive client programs in {@code src/test/peer} as child processes on the packaged server's class
 * path. Compiles them on first use.
 */
final class PeerLauncher {
    private static final Path SOURCES = Path.of("src", "test", "peer");
    private static final Path CLASSES = Path.of("target", "peer-classes");
    private static final Path LIBRARIES = ServerProcess.launcher().resolveSibling("lib");
    private static final String CLASS_PATH = compile();

    private PeerLauncher() {}

    /** Compiles the programs and returns their runtime class path. */
    private static String compile() {
        // The server's class data archive applies only if its jar comes first.
        String classPath = LIBRARIES.resolve("headrace-server.jar") + File.pathSeparator + CLASSES;
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-cp", classPath, "-d", CLASSES.toString()));
        arguments.addAll(list(SOURCES));
        int status = ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new));
        if (status != 0) {
            throw new IllegalStateException("failed to compile the programs in " + SOURCES);
        }
        return classPath;
    }

    private static List<String> list(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(Path::toString).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a program that inherits this process's standard error. */
    static Process start(String program, List<String> arguments) {
        List<String> command = ChildJvm.command(
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:SharedArchiveFile=" + LIBRARIES.resolve("headrace-server.jsa"),
                "-Xlog:cds=off",
                "-cp",
                CLASS_PATH,
                program);
        command.addAll(arguments);
        try {
            return new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
