/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.formats.ProblemException;
import io.vertx.ext.web.RoutingContext;
import java.util.regex.Pattern;

/**
 * Rejects paths with empty, {@code .} or {@code ..} segments. Clients, proxies and the router normalize these away, so
 * a request to delete the key {@code ..} could delete the table instead. A path that has already been normalized this
 * way ends with a slash.
 */
public final class RequestPathValidator {
    private static final Pattern DOT_OR_EMPTY_SEGMENT =
            Pattern.compile("(.*/)?(\\.|%2e){0,2}(/.*)?", Pattern.CASE_INSENSITIVE);

    private RequestPathValidator() {}

    public static void check(RoutingContext context) {
        String path = context.request().path();
        if (DOT_OR_EMPTY_SEGMENT.matcher(path.substring(1)).matches()) {
            throw ProblemException.badRequest("path " + path
                    + " must not contain an empty, \".\" or \"..\" segment; pass such a table key as a query"
                    + " parameter, as in .../entry?key=..");
        }
        context.next();
    }
}
