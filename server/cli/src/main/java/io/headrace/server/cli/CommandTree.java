/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.session.RootCommand;
import io.headrace.server.cli.text.Console;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds picocli's model from annotated classes. Only the requested command is inspected, because inspecting all
 * commands takes longer than running most of them.
 */
final class CommandTree {
    private CommandTree() {}

    /** Returns a parser for the given arguments. The help lists the commands in the given order. */
    static CommandLine build(Console console, List<Class<?>> commands, String... arguments) {
        CommandLine root = new CommandLine(new RootCommand(console));
        Optional<Class<?>> requested = find(commands, arguments);
        if (requested.isPresent() && requested.get() != CompletionCommand.class) {
            return root.addSubcommand(inspect(requested.get(), arguments.length > 1 ? arguments[1] : ""));
        }
        // Avoid lambdas over picocli types, which would exclude those types from the class data sharing archive.
        for (Class<?> command : commands) {
            root.addSubcommand(requested.isPresent() ? inspect(command, "") : summarize(command));
        }
        return root;
    }

    /** Returns the command that the first argument names. */
    static Optional<Class<?>> find(List<Class<?>> commands, String... arguments) {
        return commands.stream()
                .filter(command -> arguments.length > 0 && name(command).equals(arguments[0]))
                .findFirst();
    }

    /** Returns only the name and description, which suffice for the top-level help and for suggestions. */
    private static CommandSpec summarize(Class<?> command) {
        Command annotation = command.getAnnotation(Command.class);
        CommandSpec summary = CommandSpec.create().name(annotation.name());
        summary.usageMessage().description(annotation.description()).hidden(annotation.hidden());
        return summary;
    }

    /** Inspects a class and its method for {@code subcommand}, or all its command methods if there is no such method. */
    private static CommandLine inspect(Class<?> command, String subcommand) {
        CommandLine parser = new CommandLine(command);
        if (!parser.getCommandSpec().isAddMethodSubcommands()) {
            List<Method> all = CommandLine.getCommandMethods(command, null);
            List<Method> requested = all.stream()
                    .filter(method -> name(method).equals(subcommand))
                    .toList();
            for (Method method : requested.isEmpty() ? all : requested) {
                parser.addSubcommand(method);
            }
        }
        return parser;
    }

    private static String name(AnnotatedElement command) {
        return command.getAnnotation(Command.class).name();
    }
}
