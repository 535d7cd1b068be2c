/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.Administration;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds streams by matching a regular expression against {@code scope/stream}. */
public final class StreamPatterns {
    private static final Pattern LITERAL_SCOPE = Pattern.compile("([\\w-]+)/(?![?*{])");

    private StreamPatterns() {}

    /**
     * Lists the matching streams, excluding internal streams. Listing scopes requires a separate permission, so it is
     * skipped if the pattern starts with a literal scope.
     */
    public static Flowable<StreamName> find(Administration administration, Pattern pattern) {
        Flowable<String> scopes = literalScope(pattern.pattern())
                .map(scope -> administration
                        .scopeExists(scope)
                        .filter(exists -> exists)
                        .map(exists -> scope)
                        .toFlowable())
                .orElseGet(() -> administration.scopes().filter(scope -> !isInternal(scope)));
        return scopes.concatMap(scope -> administration.streamsWithPrefix(scope, ""))
                .filter(stream -> pattern.matcher(stream.toString()).matches());
    }

    /** Returns the expression's literal scope prefix, or empty if it may match more than one scope. */
    static Optional<String> literalScope(String expression) {
        Matcher scope = LITERAL_SCOPE.matcher(expression);
        return scope.lookingAt() && !hasAlternatives(expression) ? Optional.of(scope.group(1)) : Optional.empty();
    }

    /**
     * Returns whether the expression has a top-level alternation. Escapes are ignored because names cannot contain
     * parentheses.
     */
    private static boolean hasAlternatives(String expression) {
        int depth = 0;
        for (int i = 0; i < expression.length(); i++) {
            char next = expression.charAt(i);
            if (next == '(') {
                depth++;
            } else if (next == ')') {
                depth--;
            } else if (next == '|' && depth <= 0) {
                return true;
            }
        }
        return false;
    }

    private static boolean isInternal(String name) {
        return name.startsWith("_");
    }
}
