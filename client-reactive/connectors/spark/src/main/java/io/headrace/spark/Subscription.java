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
    static Subscription of(Options options) {
        Optional<String> pattern = options.text(Options.SUBSCRIBE_PATTERN);
        if (pattern.isPresent()) {
            options.refuse("and \"" + Options.SUBSCRIBE_PATTERN + "\" are mutually exclusive", Options.SUBSCRIBE);
            return new Subscription(List.of(), pattern.map(Subscription::compile));
        }
        String names = options.text(Options.SUBSCRIBE)
                .orElseThrow(() -> new IllegalArgumentException("\"" + Options.SUBSCRIBE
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
                    "\"" + Options.SUBSCRIBE_PATTERN + "\" is not a valid regular expression: " + e.getMessage(), e);
        }
    }

    /** Returns the currently subscribed streams. Runs on the driver. */
    List<StreamName> streams(HeadraceClient client) {
        return pattern.map(fitting -> Answers.await(
                        StreamPatterns.find(client.administration(), fitting).toList()))
                .orElse(named);
    }

    /** Returns whether a stream name matches this subscription, regardless of whether the stream exists. */
    boolean covers(StreamName stream) {
        return pattern.map(fitting -> fitting.matcher(stream.toString()).matches())
                .orElseGet(() -> named.contains(stream));
    }

    @Override
    public String toString() {
        return pattern.map(Pattern::pattern)
                .orElseGet(() -> String.join(
                        ",", named.stream().map(StreamName::toString).toList()));
    }
}
