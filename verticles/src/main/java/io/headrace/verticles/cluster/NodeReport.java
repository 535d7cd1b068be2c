/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A report of what a node has noticed, published from time to time for operators.
 *
 * @param clockMillis its clock when it wrote this, in milliseconds since 1970
 * @param unreachable why it cannot connect to the event bus of another node, by that node's id
 * @param problems its current faults; always empty from version 0.1.0
 */
public record NodeReport(long clockMillis, Map<String, String> unreachable, List<ReportedProblem> problems) {
    private static final int FORMAT = 1;

    public NodeReport {
        unreachable = Map.copyOf(unreachable);
        problems = List.copyOf(problems);
    }

    /** As JSON; fields that a later version adds are ignored by earlier ones. */
    public JsonObject toJson() {
        JsonObject reasons = new JsonObject();
        new TreeMap<>(unreachable).forEach(reasons::put);
        JsonObject json =
                new JsonObject().put("format", FORMAT).put("clock", clockMillis).put("unreachable", reasons);
        return problems.isEmpty() ? json : json.put("problems", ReportedProblem.toJson(problems));
    }

    /**
     * Reads what {@link #toJson} made.
     *
     * @throws IllegalArgumentException if it is none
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
            throw new IllegalArgumentException("not a valid report of a node: " + json.encode(), e);
        }
    }
}
