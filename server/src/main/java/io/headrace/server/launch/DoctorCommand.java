/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.doctor.Findings;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.net.Endpoint;
import java.io.PrintStream;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code headrace doctor}, which accepts all server settings. */
final class DoctorCommand {
    static final String DESCRIPTION =
            "Checks the configuration or a running server for problems and suggests remedies.";

    private static final String CONTROLLER = "--controller";
    private static final String OUTPUT = "--output";
    private static final String TABLE = "table";
    private static final String JSON = "json";

    private DoctorCommand() {}

    static CommandSpec addOptions(CommandSpec command) {
        return CommandLogin.addOptions(command)
                .addOption(OptionSpec.builder(CONTROLLER)
                        .type(Endpoint.class)
                        .paramLabel("HOST:PORT")
                        .description("Controller address of a running server to check as a client. If"
                                + " omitted, checks whether a server with these settings can run on this" + " machine.")
                        .build())
                .addOption(OptionSpec.builder(OUTPUT)
                        .type(String.class)
                        .paramLabel("FORMAT")
                        .description("Output format: table or json. Default: table.")
                        .build());
    }

    /** Prints the findings and returns true if there are no problems. */
    static boolean run(ParseResult command, Settings settings, Map<String, String> environment, PrintStream out)
            throws InterruptedException {
        String output = command.matchedOptionValue(OUTPUT, TABLE);
        if (!output.equals(TABLE) && !output.equals(JSON)) {
            throw CommandException.badUsage(OUTPUT + " must be table or json, got \"" + output + "\"");
        }
        Endpoint controller = command.matchedOptionValue(CONTROLLER, (Endpoint) null);
        Findings findings =
                new Doctor(settings, CommandLogin.of(command, environment)).examine(Optional.ofNullable(controller));
        if (output.equals(JSON)) {
            out.println(findings.toJson().encodePrettily());
        } else {
            out.print(findings.toTable());
        }
        return findings.isHealthy();
    }
}
