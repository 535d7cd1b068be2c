/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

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
 * The programs of the reactive client in {@code src/test/peer}: processes of their own, whose class path is the packaged
 * server's. All are compiled when the first is started.
 */
final class PeerPrograms {
    private static final Path SOURCES = Path.of("src", "test", "peer");
    private static final Path CLASSES = Path.of("target", "peer-classes");
    private static final String CLASS_PATH = compile();

    private PeerPrograms() {}

    /** Returns the class path that they run with. */
    private static String compile() {
        List<String> libraries = list(Path.of(System.getProperty("compat.home"), "lib"));
        String classPath = CLASSES + File.pathSeparator + String.join(File.pathSeparator, libraries);
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-cp", classPath, "-d", CLASSES.toString()));
        arguments.addAll(list(SOURCES));
        int status = ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new));
        if (status != 0) {
            throw new IllegalStateException("The programs in " + SOURCES + " do not compile");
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

    /** Starts one of them; what it says on standard error is said here. */
    static Process start(String program, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                CLASS_PATH,
                program));
        command.addAll(arguments);
        try {
            return new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
