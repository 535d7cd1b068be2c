/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.cli.Version;
import io.headrace.server.cli.session.BaseCommand;
import io.headrace.server.cli.session.LoginOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.debug.DebugBundle;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code headrace debug}. */
@Command(
        name = "debug",
        description = "Collects server diagnostics into one file.",
        subcommands = DebugCommand.Bundle.class)
final class DebugCommand extends BaseCommand {
    @Command(
            name = "bundle",
            description = "Collects server diagnostics into one file: settings, health, metrics, a thread dump,"
                    + " doctor findings, and file names and sizes. Run it on the server's machine with the"
                    + " server's settings. Secrets and stream data are excluded.")
    static final class Bundle extends ServerCommand {
        @Mixin
        private final LoginOptions login = new LoginOptions();

        @Option(names = "--file", paramLabel = "FILE", description = "Output file. Default: headrace-debug-TIME.zip.")
        private Path file = defaultFile();

        @Option(names = "--log", paramLabel = "FILE", description = "Server log file (the server's standard error).")
        private @Nullable Path log;

        @Option(
                names = "--controller",
                paramLabel = "HOST:PORT",
                description = "Controller address. Default: derived from the settings.")
        private @Nullable Endpoint controller;

        @Option(
                names = "--http",
                paramLabel = "HOST:PORT",
                description = "HTTP address. Default: derived from the settings.")
        private @Nullable Endpoint http;

        Bundle() {
            super(Settings.ALL);
        }

        @Override
        int run() throws InterruptedException {
            Settings settings = configureLogging(settings());
            Logging.setLevel(Settings.LogLevel.ERROR); // Failures are recorded in the bundle.
            Map<String, String> environment = console().environment();
            DebugBundle.Sources sources = new DebugBundle.Sources(
                    endpoint(controller, settings, Settings.CONTROLLER_PORT),
                    endpoint(http, settings, Settings.HTTP_PORT),
                    log,
                    login.resolve(environment));
            try {
                List<String> missing = new DebugBundle(Version.current(), settings, environment, sources).write(file);
                console().out().println("wrote " + file.toAbsolutePath());
                missing.forEach(part -> console().out().println("omitted " + part.strip()));
            } catch (IOException e) {
                throw CommandException.failed("cannot write " + file + " (" + IoErrorMessages.describe(e)
                        + "); choose another path with --file");
            }
            return ExitCode.OK;
        }
    }

    private static Path defaultFile() {
        String time = DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").format(LocalDateTime.now(ZoneOffset.UTC));
        return Path.of("headrace-debug-" + time + ".zip");
    }

    private static Endpoint endpoint(@Nullable Endpoint given, Settings settings, Setting<Integer> port) {
        if (given != null) {
            return given;
        }
        InetAddress host = settings.get(Settings.HOST);
        return new Endpoint(
                host.isAnyLocalAddress() ? InetAddress.getLoopbackAddress().getHostAddress() : host.getHostAddress(),
                settings.get(port));
    }
}
