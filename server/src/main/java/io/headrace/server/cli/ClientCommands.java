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

/** Adds the commands of this package to a command line, and runs them. */
public final class ClientCommands {
    /**
     * A command and the class that describes it. The name stands here, too, because reading it from the annotation of each
     * class takes longer than most commands.
     *
     * @param isNoun whether the methods of the class are below the command; else one of them is the command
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

    /** What the JVM makes of each character that it cannot read. Different keys would become the same. */
    private static final char UNREADABLE = '\ufffd';

    private ClientCommands() {}

    /**
     * Adds all commands, for help and suggestions with their names only. Completion needs their options and subcommands, too.
     *
     * @param root its user object must be the {@link Console}
     * @param asked first word of the command line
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
     * Adds nothing but the command that is asked for, if that is one of these and needs no others.
     *
     * @param root its user object must be the {@link Console}
     * @return whether it did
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
     * Describes a command with its options.
     *
     * @param below the one of its subcommands that is enough; if it has none of that name, it gets all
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

    /** Whether a command has to be described with its options, see {@link #addTo}. */
    public static boolean isWhole(String command, String asked) {
        return asked.equals(command) || asked.equals(CompletionCommand.NAME);
    }

    /** Registers converters for the parameter types of all commands. */
    public static CommandLine prepare(CommandLine commandLine) {
        return commandLine
                .setCaseInsensitiveEnumValuesAllowed(true)
                // A key or value may begin with @, and is not the name of a file with more arguments.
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
                    "\"" + text + "\" is no id of a transaction: use one as headrace transaction begin printed it", e);
        }
    }

    private static Pattern regex(String text) {
        try {
            return Pattern.compile(text);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "\"" + text + "\" is no regular expression: " + e.getDescription() + " at " + e.getIndex(), e);
        }
    }

    /**
     * Not a lambda: then the JVM's archive of classes would have no converter at all, because picocli was compiled for Java 5.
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

    /** Whether one of them has this name. */
    public static boolean has(String name) {
        return ALL.stream().anyMatch(place -> place.name().equals(name));
    }

    /**
     * Runs the one that was asked for.
     *
     * @return the exit code
     * @throws CommandException if it fails
     */
    public static int execute(ParseResult parsed) {
        if (parsed.originalArgs().stream().anyMatch(argument -> argument.indexOf(UNREADABLE) >= 0)) {
            throw CommandException.badUsage("the locale does not know all characters of the command line:"
                    + " set LC_ALL to one with UTF-8, such as C.UTF-8");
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
