/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.text.Console;
import java.util.List;
import java.util.logging.LogManager;

/** The entry point for client commands that run without the server's libraries. */
public final class ClientMain {
    /** Exit code after a fatal error ({@code EX_SOFTWARE} in sysexits.h). */
    private static final int FATAL_ERROR = 70;

    private ClientMain() {}

    public static void main(String[] arguments) {
        Console console = Console.takeOverStandardStreams();
        // Commands report failures themselves. Without an SLF4J provider, Vert.x would use JDK logging.
        LogManager.getLogManager().reset();
        Thread.setDefaultUncaughtExceptionHandler((thread, cause) -> {
            if (cause instanceof Error) {
                cause.printStackTrace(console.err());
                Runtime.getRuntime().halt(FATAL_ERROR);
            }
        });
        System.exit(new CommandRunner(console, List.of()).run(arguments));
    }
}
