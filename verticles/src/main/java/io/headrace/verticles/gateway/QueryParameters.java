/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.vertx.ext.web.RoutingContext;

/** Reads URL query parameters. */
public final class QueryParameters {
    private QueryParameters() {}

    /** Returns the first decoded value of a parameter, or {@code defaultValue} if it is absent. */
    public static String get(RoutingContext context, String name, String defaultValue) {
        return context.queryParams().contains(name) ? context.queryParams().get(name) : defaultValue;
    }
}
