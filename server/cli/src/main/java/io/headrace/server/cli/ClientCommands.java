/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.TableVersion;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.cli.session.GroupName;
import io.headrace.server.cli.text.ClosedOutputException;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.Units;
import io.headrace.verticles.net.Endpoint;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;
import picocli.CommandLine.TypeConversionException;

/** Registers and runs the commands in this package. */
public final class ClientCommands {
    /**
     * A command and its declaring class. The name is duplicated here because reading it from the annotations of every
     * class takes longer than running most commands.
     *
     * @param isGroup true if the methods of the class are subcommands, false if one of them is the command itself
     */
    private record Registration(String name, Class<?> declaringClass, boolean isGroup) {
        static Registration group(String name, Class<?> declaringClass) {
            return new Registration(name, declaringClass, true);
        }

        static Registration single(String name, Class<?> declaringClass) {
            return new Registration(name, declaringClass, false);
        }
    }

    private static final List<Registration> ALL = List.of(
            Registration.single("write", WriteCommand.class),
            Registration.single("read", ReadCommands.class),
            Registration.single("tail", ReadCommands.class),
            Registration.single("tier", TierCommand.class),
            Registration.single("verify", VerifyCommand.class),
            Registration.single("audit", AuditCommand.class),
            Registration.single(CompletionCommand.NAME, CompletionCommand.class),
            Registration.group("scope", ScopeCommands.class),
            Registration.group("stream", StreamCommands.class),
            Registration.group("transaction", TransactionCommands.class),
            Registration.group("reader-group", GroupCommands.class),
            Registration.group("kvt", TableCommands.class),
            Registration.group("mirror", MirrorCommands.class),
            Registration.group("damage", DamageCommands.class),
            Registration.group("bench", BenchCommands.class),
            Registration.group("context", ContextCommands.class),
            Registration.group("user", UserCommands.class));

    /** The JVM substitutes this for undecodable characters in arguments, which would make distinct keys equal. */
    private static final char REPLACEMENT_CHARACTER = '\ufffd';

    private ClientCommands() {}

    /**
     * Adds all commands. Help and suggestions need only their names; completion also needs their options and
     * subcommands.
     *
     * @param root the root command, whose user object must be the {@link Console}
     * @param requested the first command-line argument
     */
    public static void addTo(CommandSpec root, String requested) {
        for (Registration registration : ALL) {
            if (needsFullSpec(registration.name(), requested)) {
                root.addSubcommand(registration.name(), buildSpec(registration, ""));
            } else {
                CommandSpec nameOnly = CommandSpec.create();
                nameOnly.usageMessage().description(annotation(registration).description());
                root.addSubcommand(registration.name(), nameOnly);
            }
        }
    }

    /**
     * Adds only the requested command, if it belongs to this package and does not depend on other commands.
     *
     * @param root the root command, whose user object must be the {@link Console}
     * @return whether the command was added
     */
    public static boolean addOnly(CommandSpec root, String... arguments) {
        if (arguments.length == 0 || arguments[0].equals(CompletionCommand.NAME)) {
            return false;
        }
        Optional<Registration> requested = ALL.stream()
                .filter(registration -> registration.name().equals(arguments[0]))
                .findAny();
        requested.ifPresent(registration -> root.addSubcommand(
                registration.name(), buildSpec(registration, arguments.length == 1 ? "" : arguments[1])));
        return requested.isPresent();
    }

    /**
     * Builds the spec of a command, including its options.
     *
     * @param subcommand the only subcommand to include; if the name is unknown, all subcommands are included
     */
    private static CommandSpec buildSpec(Registration registration, String subcommand) {
        if (!registration.isGroup()) {
            return CommandSpec.forAnnotatedObject(method(registration));
        }
        CommandSpec group = CommandSpec.forAnnotatedObject(registration.declaringClass());
        List<Method> methods = CommandLine.getCommandMethods(registration.declaringClass(), null);
        List<Method> requested = methods.stream()
                .filter(method -> name(method).equals(subcommand))
                .toList();
        for (Method method : requested.isEmpty() ? methods : requested) {
            group.addSubcommand(name(method), CommandSpec.forAnnotatedObject(method));
        }
        return group;
    }

    private static Command annotation(Registration registration) {
        return registration.isGroup()
                ? registration.declaringClass().getAnnotation(Command.class)
                : method(registration).getAnnotation(Command.class);
    }

    private static Method method(Registration registration) {
        return CommandLine.getCommandMethods(registration.declaringClass(), null).stream()
                .filter(method -> name(method).equals(registration.name()))
                .findAny()
                .orElseThrow();
    }

    private static String name(Method command) {
        return command.getAnnotation(Command.class).name();
    }

    /** Returns whether a command's spec must include its options. See {@link #addTo}. */
    public static boolean needsFullSpec(String command, String requested) {
        return requested.equals(command) || requested.equals(CompletionCommand.NAME);
    }

    /** Registers converters for the parameter types of all commands. */
    public static CommandLine prepare(CommandLine commandLine) {
        return commandLine
                .setCaseInsensitiveEnumValuesAllowed(true)
                // Keys and values may start with @, so they must not be treated as argument files.
                .setExpandAtFiles(false)
                .registerConverter(StreamName.class, converter(StreamName::of))
                .registerConverter(TableName.class, converter(TableName::of))
                .registerConverter(GroupName.class, converter(GroupName::of))
                .registerConverter(TableVersion.class, converter(TableVersion::parse))
                .registerConverter(Endpoint.class, converter(text -> Endpoint.parse(CommandLogin.withoutScheme(text))))
                .registerConverter(Duration.class, converter(Units::parseDuration))
                .registerConverter(UUID.class, converter(ClientCommands::parseTransactionId))
                .registerConverter(Pattern.class, converter(ClientCommands::parseRegex));
    }

    private static UUID parseTransactionId(String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "invalid transaction ID \"" + text + "\"; use an ID printed by headrace transaction begin", e);
        }
    }

    private static Pattern parseRegex(String text) {
        try {
            return Pattern.compile(text);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "\"" + text + "\" is not a valid regular expression: " + e.getDescription() + " at index "
                            + e.getIndex(),
                    e);
        }
    }

    /**
     * Wraps a parser in an anonymous class. With a lambda, the class data sharing archive would omit all converters,
     * because picocli is compiled for Java 5.
     */
    private static <T> ITypeConverter<T> converter(Function<String, T> parse) {
        return new ITypeConverter<>() {
            @Override
            public T convert(String text) {
                try {
                    return parse.apply(text);
                } catch (IllegalArgumentException e) {
                    throw new TypeConversionException(e.getMessage());
                }
            }
        };
    }

    /** Returns whether a client command with the given name exists. */
    public static boolean has(String name) {
        return ALL.stream().anyMatch(registration -> registration.name().equals(name));
    }

    /**
     * Runs the parsed command.
     *
     * @return the exit code
     * @throws CommandException if the command fails
     */
    public static int execute(ParseResult parsed) {
        if (parsed.originalArgs().stream().anyMatch(argument -> argument.indexOf(REPLACEMENT_CHARACTER) >= 0)) {
            throw CommandException.badUsage(
                    "the arguments contain characters that the current locale cannot decode; set LC_ALL to a"
                            + " UTF-8 locale such as C.UTF-8");
        }
        try {
            return new RunLast().execute(parsed);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof ClosedOutputException) {
                return 0;
            }
            if (cause instanceof CommandException known) {
                throw known;
            }
            if (cause instanceof IllegalArgumentException) {
                throw CommandException.badUsage(String.valueOf(cause.getMessage()));
            }
            throw e;
        }
    }
}
