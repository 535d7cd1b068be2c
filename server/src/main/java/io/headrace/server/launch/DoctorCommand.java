/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.cli.session.LoginOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.doctor.Findings;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.Settings;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code headrace doctor}. */
@Command(
        name = "doctor",
        description = "Checks the configuration or a running server for problems and suggests remedies.")
final class DoctorCommand extends ServerCommand {
    private static final String TABLE = "table";
    private static final String JSON = "json";

    @Mixin
    private final LoginOptions login = new LoginOptions();

    @Option(
            names = "--controller",
            paramLabel = "HOST:PORT",
            description = "Controller address of a running server to check as a client. If omitted, checks whether a"
                    + " server with these settings can run on this machine.")
    private @Nullable Endpoint controller;

    @Option(names = "--output", paramLabel = "FORMAT", description = "Output format: table or json. Default: table.")
    private String output = TABLE;

    DoctorCommand() {
        super(Settings.ALL);
    }

    @Override
    int run() throws InterruptedException {
        Settings settings = configureLogging(settings());
        Logging.setLevel(Settings.LogLevel.ERROR); // Failures are reported as findings.
        if (!output.equals(TABLE) && !output.equals(JSON)) {
            throw CommandException.badUsage("--output must be table or json, got \"" + output + "\"");
        }
        if (controller == null && console().environment().containsKey(EnvVariables.CONTROLLER)) {
            // Otherwise a clean result could be mistaken for the health of that server.
            console()
                    .err()
                    .println("headrace: " + EnvVariables.CONTROLLER
                            + " is ignored by doctor; pass --controller to check a running server");
        }
        Findings findings =
                new Doctor(settings, login.resolve(console().environment())).examine(Optional.ofNullable(controller));
        if (output.equals(JSON)) {
            console().out().println(findings.toJson().encodePrettily());
        } else {
            console().out().print(findings.toTable());
        }
        return exitCode(findings.isHealthy());
    }
}
