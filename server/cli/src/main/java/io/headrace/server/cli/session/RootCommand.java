/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.server.cli.text.Console;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/** The parent of all commands, which provides their console. */
@Command(name = "headrace", description = "A streaming store: durable, ordered, wire-compatible with Pravega clients.")
public final class RootCommand extends BaseCommand {
    private final Console console;

    public RootCommand(Console console) {
        this.console = console;
    }

    static Console consoleOf(CommandSpec command) {
        return ((RootCommand) command.root().userObject()).console;
    }
}
