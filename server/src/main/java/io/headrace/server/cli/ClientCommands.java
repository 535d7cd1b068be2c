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
     * @param isNoun true if the methods of the class are subcommands, false if one of them is the command itself
     */
    private record Place(String name, Class<?> in, boolean isNoun) {
        static Place noun(String name, Class<?> in) {
            return new Place(name, in, true);
        }

        static Place verb(String name, Class<?> in) {
            return new Place(name, in, false);
        }
    }

    private static final List<Place> ALL = List.of(
            Place.verb("write", WriteCommand.class),
            Place.verb("read", ReadCommands.class),
            Place.verb("tail", ReadCommands.class),
            Place.verb("tier", TierCommand.class),
            Place.verb("verify", VerifyCommand.class),
            Place.verb("audit", AuditCommand.class),
            Place.verb(CompletionCommand.NAME, CompletionCommand.class),
            Place.noun("scope", ScopeCommands.class),
            Place.noun("stream", StreamCommands.class),
            Place.noun("transaction", TransactionCommands.class),
            Place.noun("reader-group", GroupCommands.class),
            Place.noun("kvt", TableCommands.class),
            Place.noun("mirror", MirrorCommands.class),
            Place.noun("damage", DamageCommands.class),
            Place.noun("bench", BenchCommands.class),
            Place.noun("context", ContextCommands.class),
            Place.noun("user", UserCommands.class));

    /** The JVM substitutes this for undecodable characters in arguments, which would make distinct keys equal. */
    private static final char UNREADABLE = '\ufffd';

    private ClientCommands() {}

    /**
     * Adds all commands. Help and suggestions need only their names; completion also needs their options and
     * subcommands.
     *
     * @param root the root command, whose user object must be the {@link Console}
     * @param asked the first command-line argument
     */
    public static void addTo(CommandSpec root, String asked) {
        for (Place place : ALL) {
            if (isWhole(place.name(), asked)) {
                root.addSubcommand(place.name(), describe(place, ""));
            } else {
                CommandSpec nameOnly = CommandSpec.create();
                nameOnly.usageMessage().description(annotation(place).description());
                root.addSubcommand(place.name(), nameOnly);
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
        Optional<Place> asked =
                ALL.stream().filter(place -> place.name().equals(arguments[0])).findAny();
        asked.ifPresent(
                place -> root.addSubcommand(place.name(), describe(place, arguments.length == 1 ? "" : arguments[1])));
        return asked.isPresent();
    }

    /**
     * Builds the spec of a command, including its options.
     *
     * @param below the only subcommand to include; if the name is unknown, all subcommands are included
     */
    private static CommandSpec describe(Place place, String below) {
        if (!place.isNoun()) {
            return CommandSpec.forAnnotatedObject(method(place));
        }
        CommandSpec noun = CommandSpec.forAnnotatedObject(place.in());
        List<Method> methods = CommandLine.getCommandMethods(place.in(), null);
        List<Method> asked =
                methods.stream().filter(method -> name(method).equals(below)).toList();
        for (Method method : asked.isEmpty() ? methods : asked) {
            noun.addSubcommand(name(method), CommandSpec.forAnnotatedObject(method));
        }
        return noun;
    }

    private static Command annotation(Place place) {
        return place.isNoun()
                ? place.in().getAnnotation(Command.class)
                : method(place).getAnnotation(Command.class);
    }

    private static Method method(Place place) {
        return CommandLine.getCommandMethods(place.in(), null).stream()
                .filter(method -> name(method).equals(place.name()))
                .findAny()
                .orElseThrow();
    }

    private static String name(Method command) {
        return command.getAnnotation(Command.class).name();
    }

    /** Returns whether a command's spec must include its options. See {@link #addTo}. */
    public static boolean isWhole(String command, String asked) {
        return asked.equals(command) || asked.equals(CompletionCommand.NAME);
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
                .registerConverter(Duration.class, converter(Units::duration))
                .registerConverter(UUID.class, converter(ClientCommands::transaction))
                .registerConverter(Pattern.class, converter(ClientCommands::regex));
    }

    private static UUID transaction(String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "invalid transaction ID \"" + text + "\"; use an ID printed by headrace transaction begin", e);
        }
    }

    private static Pattern regex(String text) {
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
        return ALL.stream().anyMatch(place -> place.name().equals(name));
    }

    /**
     * Runs the parsed command.
     *
     * @return the exit code
     * @throws CommandException if the command fails
     */
    public static int execute(ParseResult parsed) {
        if (parsed.originalArgs().stream().anyMatch(argument -> argument.indexOf(UNREADABLE) >= 0)) {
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
