/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.FatalErrorHandler;
import io.headrace.server.Server;
import io.headrace.server.cli.CommandRunner;
import io.headrace.server.cli.text.Console;
import java.io.InputStream;
import java.io.PrintStream;
import java.security.Security;
import java.util.List;
import java.util.Map;

/** The entry point for all commands. */
public final class Main {
    private static final String DNS_CACHE_SECONDS = "" + Server.ADDRESS_CACHE_SECONDS;

    private static final List<Class<?>> SERVER_COMMANDS = List.of(
            ServiceCommands.Standalone.class,
            ServiceCommands.Cluster.class,
            ClusterCommands.class,
            AwsCommands.class,
            DemoCommand.class,
            DoctorCommand.class,
            VerifyBackupCommand.class,
            RebuildCommand.class,
            DebugCommand.class,
            ConfigCommand.class,
            KubernetesCommands.class,
            PrepareCommand.class);

    private final Console console;

    /** Creates a CLI that uses the given standard streams and environment variables. */
    public Main(InputStream in, PrintStream out, PrintStream err, Map<String, String> environment) {
        this(new Console(in, out, err, environment));
    }

    private Main(Console console) {
        this.console = console;
    }

    public static void main(String[] arguments) {
        // A replaced machine keeps its name. By default, the JDK would use the previous address for another 30 s.
        Security.setProperty("networkaddress.cache.ttl", DNS_CACHE_SECONDS);
        Security.setProperty("networkaddress.cache.negative.ttl", DNS_CACHE_SECONDS);
        Console console = Console.takeOverStandardStreams();
        Thread.setDefaultUncaughtExceptionHandler(
                (thread, cause) -> FatalErrorHandler.handle("thread " + thread.getName(), cause));
        Long parent = Long.getLong(LocalCluster.PARENT_PROPERTY);
        if (parent != null) {
            LocalCluster.exitWithParent(parent);
        }
        System.exit(new Main(console).run(arguments));
    }

    /** Runs a command to completion and returns the exit code. */
    public int run(String... arguments) {
        if (CommandRunner.isClientCommand(arguments)) {
            Logging.silence();
        }
        return new CommandRunner(console, SERVER_COMMANDS).run(arguments);
    }
}
