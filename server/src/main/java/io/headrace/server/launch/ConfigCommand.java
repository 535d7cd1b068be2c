/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.settings.SampleConfigFile;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;

/** Implements {@code headrace config}. */
@Command(name = "config", description = "Prints a configuration file that documents every setting.")
final class ConfigCommand extends ServerCommand {
    @Override
    int run() {
        console().out().print(SampleConfigFile.text());
        return ExitCode.OK;
    }
}
