/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.text.ClosedOutputException;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.RemovedSettings;
import io.headrace.server.settings.SettingsException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;
import picocli.CommandLine.UnmatchedArgumentException;

/** Parses the arguments, runs the command on the calling thread, and converts failures to messages and exit codes. */
public final class CommandRunner {
    private static final List<Class<?>> CLIENT_COMMANDS = List.of(
            WriteCommand.class,
            ReadCommands.Read.class,
            ReadCommands.Tail.class,
            TierCommand.class,
            VerifyCommand.class,
            CompactCommand.class,
            AuditCommand.class,
            CompletionCommand.class,
            ScopeCommands.class,
            StreamCommands.class,
            TransactionCommands.class,
            GroupCommands.class,
            DeadLetterCommands.class,
            TableCommands.class,
            MirrorCommands.class,
            DamageCommands.class,
            BenchCommands.class,
            ContextCommands.class,
            UserCommands.class);

    /** The JVM substitutes this for undecodable characters in arguments, which would make distinct keys equal. */
    private static final char REPLACEMENT_CHARACTER = '\ufffd';

    private final Console console;
    private final List<Class<?>> commands;

    /**
     * Creates a runner for the client commands and the given server commands.
     *
     * @param serverCommands classes annotated with {@link Command}
     */
    public CommandRunner(Console console, List<Class<?>> serverCommands) {
        this.console = console;
        this.commands =
                Stream.concat(serverCommands.stream(), CLIENT_COMMANDS.stream()).toList();
    }

    /** Returns whether the arguments select a client command. */
    public static boolean isClientCommand(String... arguments) {
        return CommandTree.find(CLIENT_COMMANDS, arguments).isPresent();
    }

    /** Runs a command to completion. Returns 0 on success, 1 on failure, and 2 for invalid arguments. */
    public int run(String... arguments) {
        CommandLine parser = ArgumentConverters.register(CommandTree.build(console, commands, arguments))
                .setCaseInsensitiveEnumValuesAllowed(true)
                // Keys and values may start with @, so they must not be treated as argument files.
                .setExpandAtFiles(false)
                .setOut(new PrintWriter(console.out(), true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(console.err(), true, StandardCharsets.UTF_8));
        boolean isClient = isClientCommand(arguments);
        try {
            ParseResult parsed = parser.parseArgs(arguments);
            if (CommandLine.printHelpIfRequested(parsed)) {
                return ExitCode.OK;
            }
            if (isClient) {
                checkEnvironment(arguments);
            }
            return new RunLast().execute(parsed);
        } catch (ParameterException e) {
            return report(describe(e));
        } catch (CommandException e) {
            return report(e);
        } catch (ExecutionException e) {
            return handleFailure(Objects.requireNonNullElse(e.getCause(), e), isClient);
        }
    }

    private void checkEnvironment(String... arguments) {
        EnvVariables.warnings(console.environment()).forEach(warning -> console.note("headrace: " + warning));
        if (Stream.of(arguments).anyMatch(argument -> argument.indexOf(REPLACEMENT_CHARACTER) >= 0)) {
            throw CommandException.badUsage(
                    "the arguments contain characters that the current locale cannot decode; set LC_ALL to a"
                            + " UTF-8 locale such as C.UTF-8");
        }
    }

    private int handleFailure(Throwable cause, boolean isClient) {
        if (cause instanceof ClosedOutputException) {
            return ExitCode.OK;
        }
        if (cause instanceof CommandException known) {
            return report(known);
        }
        // Client commands leave most argument validation to the client library.
        if (cause instanceof SettingsException || (isClient && cause instanceof IllegalArgumentException)) {
            return report(CommandException.badUsage(String.valueOf(cause.getMessage())));
        }
        if (cause instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        } else {
            cause.printStackTrace(console.err());
        }
        return ExitCode.SOFTWARE;
    }

    private int report(CommandException failure) {
        console.note("headrace: " + failure.getMessage());
        return failure.exitCode();
    }

    private static CommandException describe(ParameterException e) {
        if (e instanceof UnmatchedArgumentException unknown) {
            String first = unknown.getUnmatched().get(0);
            if (e.getCommandLine().getParent() == null
                    && List.of("bookie", "zookeeper").contains(first)) {
                return CommandException.badUsage("the command " + first + " has been removed; use headrace server"
                        + " --roles " + first + " with the same --data, as docs/operations/cluster.md describes");
            }
            for (String argument : unknown.getUnmatched()) {
                Optional<String> removed = RemovedSettings.describe(argument.replaceAll("^--|=.*", ""));
                if (removed.isPresent()) {
                    return CommandException.badUsage(removed.get());
                }
            }
        }
        List<String> similar =
                e instanceof UnmatchedArgumentException unmatched ? unmatched.getSuggestions() : List.of();
        return CommandException.badUsage(
                e.getMessage() + (similar.isEmpty() ? "" : "; did you mean " + String.join(" or ", similar) + "?")
                        + "; see " + e.getCommandLine().getCommandSpec().qualifiedName() + " --help");
    }
}
