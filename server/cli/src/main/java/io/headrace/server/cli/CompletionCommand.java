/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.session.CommonOptions;
import io.headrace.server.cli.text.Console;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code headrace completion}. */
@Command(
        name = "completion",
        description = {
            "Prints a completion script for bash and zsh.",
            "To enable completion, run: source <(headrace completion)"
        })
final class CompletionCommand implements Callable<Integer> {

    @Mixin
    private final CommonOptions common = new CommonOptions();

    @Override
    public Integer call() {
        Console console = common.console();
        console.out().print(AutoComplete.bash("headrace", common.root().commandLine()));
        console.checkOpen();
        return ExitCode.OK;
    }
}
