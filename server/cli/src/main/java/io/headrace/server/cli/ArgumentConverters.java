/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.TableVersion;
import io.headrace.codecs.node.Endpoint;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.cli.session.GroupName;
import io.headrace.server.cli.text.Units;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts command-line arguments to typed values. */
final class ArgumentConverters {
    private ArgumentConverters() {}

    /** Registers converters for the parameter types of all commands. */
    static CommandLine register(CommandLine commandLine) {
        return commandLine
                .registerConverter(StreamName.class, converter(StreamName::of))
                .registerConverter(TableName.class, converter(TableName::of))
                .registerConverter(GroupName.class, converter(GroupName::of))
                .registerConverter(TableVersion.class, converter(TableVersion::parse))
                .registerConverter(Endpoint.class, converter(text -> Endpoint.parse(CommandLogin.withoutScheme(text))))
                .registerConverter(Duration.class, converter(Units::parseDuration))
                .registerConverter(UUID.class, converter(ArgumentConverters::parseTransactionId))
                .registerConverter(Pattern.class, converter(ArgumentConverters::parseRegex));
    }

    /** Converts a number of items, which may be zero. */
    static final class Count implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            try {
                long count = Long.parseLong(text);
                if (count >= 0) {
                    return count;
                }
            } catch (NumberFormatException e) {
                // Reported below.
            }
            throw new TypeConversionException("must be a non-negative integer, got \"" + text + "\"");
        }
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
}
