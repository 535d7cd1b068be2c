/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.formats.ProblemException;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rejects unknown and repeated query parameters, which would otherwise be ignored. A route accepts the parameters that
 * {@code openapi.json} lists for it. Immutable.
 */
final class QueryValidator implements Handler<RoutingContext> {
    /** Keyed by method and route path. */
    private static final Map<String, Set<String>> PARAMETERS = load();

    private final Set<String> known;

    QueryValidator(HttpMethod method, String path) {
        known = PARAMETERS.getOrDefault(method.name() + " " + path, Set.of());
    }

    private static Map<String, Set<String>> load() {
        Map<String, Set<String>> byRoute = new HashMap<>();
        // The specification omits the routes for operating a node.
        byRoute.put("GET /v1/doctor", Set.of("node"));
        JsonObject paths = new JsonObject(StaticFiles.readText("openapi.json")).getJsonObject("paths");
        for (String path : paths.fieldNames()) {
            JsonObject item = paths.getJsonObject(path);
            String route = path.replace('{', ':').replace("}", "");
            for (String method : item.fieldNames()) {
                if (item.getValue(method) instanceof JsonObject operation) {
                    byRoute.put(
                            method.toUpperCase(Locale.ROOT) + " " + route,
                            Stream.concat(namesIn(item), namesIn(operation))
                                    .collect(Collectors.toCollection(TreeSet::new)));
                }
            }
        }
        return Map.copyOf(byRoute);
    }

    private static Stream<String> namesIn(JsonObject item) {
        return item.getJsonArray("parameters", new JsonArray()).stream()
                .map(JsonObject.class::cast)
                .filter(parameter -> "query".equals(parameter.getString("in")))
                .map(parameter -> parameter.getString("name"));
    }

    @Override
    public void handle(RoutingContext context) {
        for (String name : context.queryParams().names()) {
            if (!known.contains(name)) {
                throw ProblemException.badField(
                        name,
                        "is not a known query parameter; "
                                + (known.isEmpty()
                                        ? "this request takes none"
                                        : "expected one of " + String.join(", ", known)));
            }
            if (context.queryParams().getAll(name).size() > 1) {
                throw ProblemException.badField(name, "must be specified only once");
            }
        }
        context.next();
    }
}
