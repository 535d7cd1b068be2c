/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.server.cli.Version;
import io.headrace.server.cli.text.Console;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** A command with the help and version options. Unless {@link #call} is overridden, it only groups subcommands. */
@Command(sortOptions = false, versionProvider = BaseCommand.VersionProvider.class)
public abstract class BaseCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Print version information and exit.")
    boolean version;

    static final class VersionProvider implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"headrace " + Version.current()};
        }
    }

    /** Prints the usage to standard error and returns the exit code for invalid arguments. */
    @Override
    public Integer call() throws InterruptedException {
        spec.commandLine().usage(console().err());
        return ExitCode.USAGE;
    }

    protected final CommandSpec spec() {
        return spec;
    }

    protected final Console console() {
        return RootCommand.consoleOf(spec);
    }
}
