/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.OutputFormat;
import io.headrace.server.cli.text.OutputPrinter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Options shared by all commands. Also provides access to the console. */
public class CommonOptions {
    /** The command that these options are mixed into. */
    @Spec(Spec.Target.MIXEE)
    @Nullable
    CommandSpec command;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "table|json",
            description = "Output format; json prints one object per line. Default: table.")
    OutputFormat output = OutputFormat.TABLE;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Shows this help.")
    boolean help;

    public final Console console() {
        return RootCommand.consoleOf(root());
    }

    /** Returns the root command. */
    public final CommandSpec root() {
        return Objects.requireNonNull(command, "options are not attached to a command")
                .root();
    }

    public final OutputPrinter printer() {
        return new OutputPrinter(console(), output);
    }
}
