/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamName;
import io.headrace.connector.StreamPatterns;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * The streams to read.
 *
 * @param named the explicitly listed streams, used if there is no pattern
 * @param pattern a pattern for {@code scope/stream}, which also matches streams created later
 */
record Subscription(List<StreamName> named, Optional<Pattern> pattern) {
    /**
     * Parses the subscription options.
     *
     * @throws IllegalArgumentException unless exactly one of a stream list and a pattern is set
     */
    static Subscription of(SparkConnectorOptions options) {
        Optional<String> pattern = options.getString(SparkConnectorOptions.SUBSCRIBE_PATTERN);
        if (pattern.isPresent()) {
            options.rejectIfSet(
                    "and \"" + SparkConnectorOptions.SUBSCRIBE_PATTERN + "\" are mutually exclusive",
                    SparkConnectorOptions.SUBSCRIBE);
            return new Subscription(List.of(), pattern.map(Subscription::compile));
        }
        String names = options.getString(SparkConnectorOptions.SUBSCRIBE)
                .orElseThrow(() -> new IllegalArgumentException("\"" + SparkConnectorOptions.SUBSCRIBE
                        + "\" is missing; set it to a comma-separated list of scope/stream names"));
        List<StreamName> streams = Arrays.stream(names.split(","))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .map(StreamName::of)
                .distinct()
                .toList();
        return new Subscription(streams, Optional.empty());
    }

    private static Pattern compile(String regex) {
        try {
            return Pattern.compile(regex);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(
                    "\"" + SparkConnectorOptions.SUBSCRIBE_PATTERN + "\" is not a valid regular expression: "
                            + e.getMessage(),
                    e);
        }
    }

    /** Returns the currently subscribed streams. Runs on the driver. */
    List<StreamName> streams(HeadraceClient client) {
        return pattern.map(regex -> InterruptibleCalls.await(
                        StreamPatterns.find(client.administration(), regex).toList()))
                .orElse(named);
    }

    /** Returns whether a stream name matches this subscription, regardless of whether the stream exists. */
    boolean matches(StreamName stream) {
        return pattern.map(regex -> regex.matcher(stream.toString()).matches()).orElseGet(() -> named.contains(stream));
    }

    @Override
    public String toString() {
        return pattern.map(Pattern::pattern)
                .orElseGet(() -> String.join(
                        ",", named.stream().map(StreamName::toString).toList()));
    }
}
