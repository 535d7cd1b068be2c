/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.vertx.ext.web.RoutingContext;

/** Reads URL query parameters. */
public final class Query {
    private Query() {}

    /** Returns the first decoded value of a parameter, or {@code byDefault} if it is absent. */
    public static String parameter(RoutingContext context, String name, String byDefault) {
        return context.queryParams().contains(name) ? context.queryParams().get(name) : byDefault;
    }
}
