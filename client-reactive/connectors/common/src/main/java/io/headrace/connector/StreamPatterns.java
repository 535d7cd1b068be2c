/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.Administration;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds streams by a regular expression for {@code scope/stream}. */
public final class StreamPatterns {
    private static final Pattern PLAIN_SCOPE = Pattern.compile("([\\w-]+)/(?![?*{])");

    private StreamPatterns() {}

    /**
     * The streams that match now, without the server's own. Scopes are listed only if the pattern does not name one, since that takes
     * a permission of its own.
     */
    public static Flowable<StreamName> find(Administration administration, Pattern pattern) {
        Flowable<String> scopes = onlyScope(pattern.pattern())
                .map(scope -> administration
                        .scopeExists(scope)
                        .filter(exists -> exists)
                        .map(exists -> scope)
                        .toFlowable())
                .orElseGet(() -> administration.scopes().filter(scope -> !isInternal(scope)));
        return scopes.concatMap(administration::streams)
                .filter(stream -> !isInternal(stream.name())
                        && pattern.matcher(stream.toString()).matches());
    }

    /** The scope of all that an expression can match, if that is plain to see. */
    static Optional<String> onlyScope(String expression) {
        Matcher scope = PLAIN_SCOPE.matcher(expression);
        return scope.lookingAt() && !hasAlternatives(expression) ? Optional.of(scope.group(1)) : Optional.empty();
    }

    /** Outside of groups. Names have no parentheses, so there is no reason to escape one. */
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
