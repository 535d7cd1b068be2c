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
 * Which streams are read.
 *
 * @param named if there is no pattern
 * @param pattern for {@code scope/stream}, by which streams are found that come later, too
 */
record Subscription(List<StreamName> named, Optional<Pattern> pattern) {
    /** @throws IllegalArgumentException if the options name no streams, or in two ways */
    static Subscription of(Options options) {
        Optional<String> pattern = options.text(Options.SUBSCRIBE_PATTERN);
        if (pattern.isPresent()) {
            options.refuse("and \"" + Options.SUBSCRIBE_PATTERN + "\" exclude each other", Options.SUBSCRIBE);
            return new Subscription(List.of(), pattern.map(Subscription::compile));
        }
        String names = options.text(Options.SUBSCRIBE)
                .orElseThrow(() -> new IllegalArgumentException("\"" + Options.SUBSCRIBE
                        + "\" is missing: the streams to read, as scope/stream, with commas between them"));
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
                    "\"" + Options.SUBSCRIBE_PATTERN + "\" is not a regular expression: " + e.getMessage(), e);
        }
    }

    /** The streams that there are now. On the driver. */
    List<StreamName> streams(HeadraceClient client) {
        return pattern.map(fitting -> Answers.await(
                        StreamPatterns.find(client.administration(), fitting).toList()))
                .orElse(named);
    }

    /** Whether a stream belongs to this, if it is there. */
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
