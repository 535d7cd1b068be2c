/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.connector.ConnectionOptions;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.spark.network.util.JavaUtils;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Case-insensitive connector options. Spark adds its own options, so unknown names are ignored unless they look like a
 * misspelling or belong to another connector.
 */
final class Options {
    static final String CONTROLLER = "controller";
    static final String USER = "user";
    static final String PASSWORD_FILE = "passwordFile";
    static final String TOKEN_FILE = "tokenFile";
    static final String TRUST = "trust";
    static final String SUBSCRIBE = "subscribe";
    static final String SUBSCRIBE_PATTERN = "subscribePattern";
    static final String STARTING_OFFSETS = "startingOffsets";
    static final String STARTING_TIMESTAMP = "startingTimestamp";
    static final String ENDING_OFFSETS = "endingOffsets";
    static final String ENDING_TIMESTAMP = "endingTimestamp";
    static final String FAIL_ON_DATA_LOSS = "failOnDataLoss";
    static final String MAX_BYTES_PER_TRIGGER = "maxBytesPerTrigger";
    static final String MIN_PARTITIONS = "minPartitions";
    static final String STREAM = "stream";
    static final String EXACTLY_ONCE = "exactlyOnce";

    private static final List<String> KNOWN = List.of(
            CONTROLLER,
            USER,
            PASSWORD_FILE,
            TOKEN_FILE,
            TRUST,
            SUBSCRIBE,
            SUBSCRIBE_PATTERN,
            STARTING_OFFSETS,
            STARTING_TIMESTAMP,
            ENDING_OFFSETS,
            ENDING_TIMESTAMP,
            FAIL_ON_DATA_LOSS,
            MAX_BYTES_PER_TRIGGER,
            MIN_PARTITIONS,
            STREAM,
            EXACTLY_ONCE);

    /** The maximum edit distance at which a name is treated as a misspelling. */
    private static final int MAX_TYPOS = 2;

    /** Hints for other connectors' options, keyed by lowercase name. */
    private static final Map<String, String> ELSEWHERE = Map.ofEntries(
            Map.entry("kafka.bootstrap.servers", instead(CONTROLLER)),
            Map.entry("topic", instead(STREAM)),
            Map.entry("assign", instead(SUBSCRIBE)),
            Map.entry("startingoffsetsbytimestamp", instead(STARTING_TIMESTAMP)),
            Map.entry("endingoffsetsbytimestamp", instead(ENDING_TIMESTAMP)),
            Map.entry("maxoffsetspertrigger", instead(MAX_BYTES_PER_TRIGGER)),
            Map.entry("minoffsetspertrigger", "remove it (a batch contains all available data)"),
            Map.entry("maxrecordsperpartition", instead(MIN_PARTITIONS)),
            Map.entry("includeheaders", "remove it (events have no headers)"),
            Map.entry("password", instead(PASSWORD_FILE) + " so that the password does not appear in query plans"),
            Map.entry("token", instead(TOKEN_FILE) + " so that the token does not appear in query plans"),
            Map.entry("scope", "specify scope/stream in \"" + SUBSCRIBE + "\" or \"" + STREAM + "\""),
            Map.entry("start_stream_cut", instead(STARTING_OFFSETS)),
            Map.entry("end_stream_cut", instead(ENDING_OFFSETS)));

    private final CaseInsensitiveStringMap all;

    /**
     * Validates the option names.
     *
     * @throws IllegalArgumentException if an option is misspelled or belongs to another connector
     */
    Options(Map<String, String> all) {
        this.all = new CaseInsensitiveStringMap(all);
        all.keySet().forEach(Options::check);
    }

    /** Returns a copy with the given overrides applied. */
    Options with(Map<String, String> others) {
        Map<String, String> both = new HashMap<>(all);
        both.putAll(new CaseInsensitiveStringMap(others));
        return new Options(both);
    }

    private static String instead(String name) {
        return "use \"" + name + "\"";
    }

    private static void check(String name) {
        String advice = ELSEWHERE.get(name.toLowerCase(Locale.ROOT));
        if (advice == null && KNOWN.stream().noneMatch(name::equalsIgnoreCase)) {
            advice = KNOWN.stream()
                    .filter(known -> isLike(known, name))
                    .findFirst()
                    .map(Options::instead)
                    .orElse(null);
        }
        if (advice != null) {
            throw new IllegalArgumentException("unknown option \"" + name + "\"; " + advice);
        }
    }

    private static boolean isLike(String known, String name) {
        return UTF8String.fromString(known.toLowerCase(Locale.ROOT))
                        .levenshteinDistance(UTF8String.fromString(name.toLowerCase(Locale.ROOT)))
                <= MAX_TYPOS;
    }

    /** Returns an option's value, or empty if it is unset or blank. */
    Optional<String> text(String name) {
        return Optional.ofNullable(all.get(name)).map(String::strip).filter(value -> !value.isEmpty());
    }

    /** Parses a boolean option. */
    boolean flag(String name, boolean otherwise) {
        return text(name)
                .map(value -> switch (value.toLowerCase(Locale.ROOT)) {
                    case "true" -> true;
                    case "false" -> false;
                    default ->
                        throw new IllegalArgumentException(
                                "\"" + name + "\" must be true or false, got \"" + value + "\"");
                })
                .orElse(otherwise);
    }

    /** Parses a byte size such as {@code 64m}. */
    Optional<Long> bytes(String name) {
        return text(name).map(value -> {
            long bytes;
            try {
                bytes = JavaUtils.byteStringAsBytes(value);
            } catch (NumberFormatException e) {
                bytes = 0;
            }
            if (bytes <= 0) {
                throw new IllegalArgumentException(
                        "\"" + name + "\" must be a positive byte size such as 64m, got \"" + value + "\"");
            }
            return bytes;
        });
    }

    /** Parses a positive integer. */
    Optional<Long> number(String name) {
        return text(name).map(value -> {
            if (!value.matches("0*[1-9]\\d{0,8}")) {
                throw new IllegalArgumentException(
                        "\"" + name + "\" must be a positive integer of at most 9 digits, got \"" + value + "\"");
            }
            return Long.parseLong(value);
        });
    }

    /** Throws if any of the given options is set. */
    void refuse(String why, String... names) {
        Arrays.stream(names).filter(all::containsKey).findFirst().ifPresent(name -> {
            throw new IllegalArgumentException("\"" + name + "\" " + why);
        });
    }

    /** Returns the connection and authentication options. */
    ConnectionOptions connection() {
        String controller = text(CONTROLLER)
                .orElseThrow(() -> new IllegalArgumentException("\"" + CONTROLLER
                        + "\" is missing; set it to the server address, for example tcp://127.0.0.1:9090"));
        if (text(USER).isPresent() != text(PASSWORD_FILE).isPresent()) {
            throw new IllegalArgumentException("\"" + USER + "\" and \"" + PASSWORD_FILE + "\" must be set together");
        }
        return new ConnectionOptions(
                controller,
                text(USER).orElse(""),
                text(PASSWORD_FILE).orElse(""),
                text(TOKEN_FILE).orElse(""),
                text(TRUST).orElse(""));
    }
}
