/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.session.CommonOptions;
import io.headrace.server.cli.text.Console;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code headrace completion}. */
final class CompletionCommand {
    static final String NAME = "completion";

    private CompletionCommand() {}

    @Command(
            name = NAME,
            description = {
                "Prints a completion script for bash and zsh.",
                "To enable completion, run: source <(headrace completion)"
            })
    static void completion(@Mixin CommonOptions common) {
        Console console = common.console();
        console.out().print(AutoComplete.bash("headrace", common.root().commandLine()));
        console.checkOpen();
    }
}
