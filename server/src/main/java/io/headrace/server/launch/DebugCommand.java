/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.cli.Version;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.debug.DebugBundle;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.net.Endpoint;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code headrace debug bundle}, which accepts all server settings. */
final class DebugCommand {
    static final String DESCRIPTION = "Collects server diagnostics into one file.";
    static final String BUNDLE_DESCRIPTION =
            "Collects server diagnostics into one file: settings, health, metrics, a thread dump,"
                    + " doctor findings, and file names and sizes. Run it on the server's machine with the"
                    + " server's settings. Secrets and stream data are excluded.";

    private static final String FILE = "--file";
    private static final String CONTROLLER = "--controller";
    private static final String HTTP = "--http";
    private static final String LOG = "--log";

    private DebugCommand() {}

    static CommandSpec addOptions(CommandSpec command) {
        return CommandLogin.addOptions(command)
                .addOption(option(FILE, Path.class, "FILE", "Output file. Default: headrace-debug-TIME.zip."))
                .addOption(option(LOG, Path.class, "FILE", "Server log file (the server's standard error)."))
                .addOption(option(
                        CONTROLLER,
                        Endpoint.class,
                        "HOST:PORT",
                        "Controller address. Default: derived from the settings."))
                .addOption(
                        option(HTTP, Endpoint.class, "HOST:PORT", "HTTP address. Default: derived from the settings."));
    }

    private static OptionSpec option(String name, Class<?> type, String label, String description) {
        return OptionSpec.builder(name)
                .type(type)
                .paramLabel(label)
                .description(description)
                .build();
    }

    /** Writes the bundle, then prints its path and any omitted entries. */
    static void run(ParseResult command, Settings settings, Map<String, String> environment, PrintStream out)
            throws InterruptedException {
        String time = DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").format(LocalDateTime.now(ZoneOffset.UTC));
        Path file = command.matchedOptionValue(FILE, Path.of("headrace-debug-" + time + ".zip"));
        DebugBundle.Sources sources = new DebugBundle.Sources(
                endpoint(command, CONTROLLER, settings, Settings.CONTROLLER_PORT),
                endpoint(command, HTTP, settings, Settings.HTTP_PORT),
                command.matchedOptionValue(LOG, (Path) null),
                CommandLogin.of(command, environment));
        try {
            List<String> missing = new DebugBundle(Version.current(), settings, environment, sources).write(file);
            out.println("wrote " + file.toAbsolutePath());
            missing.forEach(part -> out.println("omitted " + part.strip()));
        } catch (IOException e) {
            throw CommandException.failed("cannot write " + file + " (" + IoErrorMessages.describe(e)
                    + "); choose another path with " + FILE);
        }
    }

    private static Endpoint endpoint(ParseResult command, String option, Settings settings, Setting<Integer> port) {
        Endpoint given = command.matchedOptionValue(option, (Endpoint) null);
        if (given != null) {
            return given;
        }
        InetAddress host = settings.get(Settings.HOST);
        return new Endpoint(
                host.isAnyLocalAddress() ? InetAddress.getLoopbackAddress().getHostAddress() : host.getHostAddress(),
                settings.get(port));
    }
}
