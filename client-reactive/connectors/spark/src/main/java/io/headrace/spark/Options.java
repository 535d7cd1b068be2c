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
 * What the user has set, under names in which upper and lower case are the same. Spark adds options of its own, so unknown ones
 * are no errors, unless they look like one of ours, or have that meaning for another connector.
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

    /** Typing errors in a name that are still understood. */
    private static final int MAX_TYPOS = 2;

    /** What to do instead, by names that other connectors have, in lower case. */
    private static final Map<String, String> ELSEWHERE = Map.ofEntries(
            Map.entry("kafka.bootstrap.servers", instead(CONTROLLER)),
            Map.entry("topic", instead(STREAM)),
            Map.entry("assign", instead(SUBSCRIBE)),
            Map.entry("startingoffsetsbytimestamp", instead(STARTING_TIMESTAMP)),
            Map.entry("endingoffsetsbytimestamp", instead(ENDING_TIMESTAMP)),
            Map.entry("maxoffsetspertrigger", instead(MAX_BYTES_PER_TRIGGER)),
            Map.entry("minoffsetspertrigger", "leave it out: a batch has what there is"),
            Map.entry("maxrecordsperpartition", instead(MIN_PARTITIONS)),
            Map.entry("includeheaders", "leave it out: events have no headers"),
            Map.entry(
                    "password", instead(PASSWORD_FILE) + ", which names a file with it, so that plans do not show it"),
            Map.entry("token", instead(TOKEN_FILE) + ", which names a file with it, so that plans do not show it"),
            Map.entry("scope", "write scope/stream in \"" + SUBSCRIBE + "\" or \"" + STREAM + "\""),
            Map.entry("start_stream_cut", instead(STARTING_OFFSETS)),
            Map.entry("end_stream_cut", instead(ENDING_OFFSETS)));

    private final CaseInsensitiveStringMap all;

    /** @throws IllegalArgumentException if there is an option that is meant to be another one */
    Options(Map<String, String> all) {
        this.all = new CaseInsensitiveStringMap(all);
        all.keySet().forEach(Options::check);
    }

    /** These, and others, which come first. */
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
            throw new IllegalArgumentException("there is no option \"" + name + "\": " + advice);
        }
    }

    private static boolean isLike(String known, String name) {
        return UTF8String.fromString(known.toLowerCase(Locale.ROOT))
                        .levenshteinDistance(UTF8String.fromString(name.toLowerCase(Locale.ROOT)))
                <= MAX_TYPOS;
    }

    /** The value of an option; empty if it is not set. */
    Optional<String> text(String name) {
        return Optional.ofNullable(all.get(name)).map(String::strip).filter(value -> !value.isEmpty());
    }

    /** True or false. */
    boolean flag(String name, boolean otherwise) {
        return text(name)
                .map(value -> switch (value.toLowerCase(Locale.ROOT)) {
                    case "true" -> true;
                    case "false" -> false;
                    default ->
                        throw new IllegalArgumentException(
                                "\"" + name + "\" must be true or false, not \"" + value + "\"");
                })
                .orElse(otherwise);
    }

    /** A number of bytes, such as {@code 64m}. */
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
                        "\"" + name + "\" must be a number of bytes, such as 64m, not \"" + value + "\"");
            }
            return bytes;
        });
    }

    /** A number above 0. */
    Optional<Long> number(String name) {
        return text(name).map(value -> {
            if (!value.matches("0*[1-9]\\d{0,8}")) {
                throw new IllegalArgumentException("\"" + name + "\" must be a number above 0, not \"" + value + "\"");
            }
            return Long.parseLong(value);
        });
    }

    /** Refuses options that mean nothing here. */
    void refuse(String why, String... names) {
        Arrays.stream(names).filter(all::containsKey).findFirst().ifPresent(name -> {
            throw new IllegalArgumentException("\"" + name + "\" " + why);
        });
    }

    /** Where the server is, and for whom this acts. */
    ConnectionOptions connection() {
        String controller = text(CONTROLLER)
                .orElseThrow(() -> new IllegalArgumentException(
                        "\"" + CONTROLLER + "\" is missing: the address of the server, such as tcp://127.0.0.1:9090"));
        if (text(USER).isPresent() != text(PASSWORD_FILE).isPresent()) {
            throw new IllegalArgumentException("\"" + USER + "\" and \"" + PASSWORD_FILE + "\" are needed together");
        }
        return new ConnectionOptions(
                controller,
                text(USER).orElse(""),
                text(PASSWORD_FILE).orElse(""),
                text(TOKEN_FILE).orElse(""),
                text(TRUST).orElse(""));
    }
}
