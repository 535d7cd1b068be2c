/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.text;

import io.headrace.client.StreamRecord;
import io.headrace.formats.EventJson;
import io.headrace.formats.JsonKeyExtractor;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that define how the routing key is extracted from an event. */
public final class RoutingKeyOptions {

    @Option(
            names = "--key-field",
            paramLabel = "FIELD",
            description = "Parses events as JSON objects and uses the string or number in this field as the routing"
                    + " key. If no field is named a.b, that name selects field b of the nested object a.")
    @Nullable
    String field;

    @Option(
            names = "--key",
            paramLabel = "REGEX",
            description = "Uses the match of this regular expression, or its first group, as the routing key.")
    @Nullable
    Pattern pattern;

    @Option(
            names = "--key-separator",
            paramLabel = "TEXT",
            description = "Splits each line at this separator into routing key and event. Use \\t for a tab.")
    @Nullable
    String separator;

    @Option(
            names = "--envelope",
            description =
                    "Parses events as JSON objects with a value, key, timestamp and headers, as printed by headrace read --format json.")
    boolean hasEnvelope;

    public boolean isConfigured() {
        return field != null || pattern != null || separator != null || hasEnvelope;
    }

    /**
     * Returns a function that extracts the routing key. If the key is missing, the function throws an
     * {@link IllegalArgumentException} whose message is worded to follow a prefix such as "line 5".
     *
     * @throws CommandException if the options conflict
     */
    public Function<byte[], StreamRecord<byte[]>> extractor() {
        String path = field;
        Pattern regex = pattern;
        String text = separator;
        if ((path == null ? 0 : 1) + (regex == null ? 0 : 1) + (text == null ? 0 : 1) > 1) {
            throw CommandException.badUsage("--key-field, --key and --key-separator are mutually exclusive");
        }
        if (hasEnvelope) {
            if (path != null || regex != null || text != null) {
                throw CommandException.badUsage("--envelope cannot be combined with a routing key option");
            }
            return EventJson::parseEnvelope;
        }
        if (path != null) {
            JsonKeyExtractor keyField = new JsonKeyExtractor(path);
            return line -> StreamRecord.of(line).withKey(keyField.extract(line));
        }
        if (regex != null) {
            return line -> StreamRecord.of(line).withKey(matchKey(regex, line));
        }
        if (text != null) {
            byte[] bytes = text.replace("\\t", "\t").getBytes(StandardCharsets.UTF_8);
            return line -> split(bytes, line);
        }
        return StreamRecord::of;
    }

    private static String matchKey(Pattern regex, byte[] line) {
        Matcher matcher = regex.matcher(text(line));
        if (!matcher.find()) {
            throw new IllegalArgumentException("does not match " + regex);
        }
        String key = matcher.groupCount() > 0 ? matcher.group(1) : matcher.group();
        if (key == null) {
            throw new IllegalArgumentException("does not match the first group of " + regex);
        }
        return key;
    }

    /** Splits a line at the separator. The event is copied as bytes, since it need not be text. */
    private static StreamRecord<byte[]> split(byte[] separator, byte[] line) {
        for (int at = 0; at <= line.length - separator.length; at++) {
            int end = at + separator.length;
            if (Arrays.equals(line, at, end, separator, 0, separator.length)) {
                return StreamRecord.of(Arrays.copyOfRange(line, end, line.length))
                        .withKey(text(Arrays.copyOf(line, at)));
            }
        }
        throw new IllegalArgumentException("has no \"" + text(separator) + "\" separator");
    }

    private static String text(byte[] line) {
        return new String(line, StandardCharsets.UTF_8);
    }
}
