/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.table.TableSelection;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;

/** Reads the table keys of an HTTP request, so that its authorization and its handler agree on them. */
public final class TableParameters {
    private TableParameters() {}

    /**
     * Returns the primary keys that the path or the query selects.
     *
     * @throws ProblemException if a parameter is invalid, or the caller may not use the keys
     */
    public static TableSelection selection(RoutingContext context) {
        String key = context.pathParam("key");
        TableSelection selection = TableSelection.parse(
                JsonBody.of(key == null ? QueryParameters.toJson(context) : JsonObject.of("key", key)));
        HttpAuthHandler.requireKeys(context, selection.requiredKeys());
        return selection;
    }
}
