/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A health report that a node publishes periodically for operators.
 *
 * @param clockMillis the node's clock when it wrote the report, in epoch milliseconds
 * @param unreachable the connection error for each node whose event bus is unreachable, by node ID
 * @param problems the node's current faults
 */
public record NodeReport(long clockMillis, Map<String, String> unreachable, List<ReportedProblem> problems) {
    private static final int FORMAT = 1;

    public NodeReport {
        unreachable = Map.copyOf(unreachable);
        problems = List.copyOf(problems);
    }

    /** Returns the JSON representation. Older versions ignore fields that newer versions add. */
    public JsonObject toJson() {
        JsonObject reasons = new JsonObject();
        new TreeMap<>(unreachable).forEach(reasons::put);
        JsonObject json =
                new JsonObject().put("format", FORMAT).put("clock", clockMillis).put("unreachable", reasons);
        return problems.isEmpty() ? json : json.put("problems", ReportedProblem.toJson(problems));
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws IllegalArgumentException if the JSON is not a valid report
     */
    public static NodeReport fromJson(JsonObject json) {
        try {
            JsonObject reasons = json.getJsonObject("unreachable");
            Map<String, String> unreachable = new TreeMap<>();
            reasons.fieldNames().forEach(id -> unreachable.put(id, (String) reasons.getValue(id)));
            return new NodeReport(
                    json.getLong("clock"),
                    unreachable,
                    ReportedProblem.fromJson(json.getJsonArray("problems", new JsonArray())));
        } catch (ClassCastException | NullPointerException e) {
            throw new IllegalArgumentException("invalid node report: " + json.encode(), e);
        }
    }
}
