/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * A fault that a node reports to other processes. It is self-describing, so that older versions can display new kinds.
 *
 * @param kind the fault type, in lower snake case
 * @param subject the affected partition, bookie, stream or node
 * @param message a description of the fault
 * @param remedy the action that the operator should take
 */
public record ReportedProblem(String kind, String subject, String message, String remedy) {

    /** Encodes problems as an array of objects. */
    public static JsonArray toJson(List<ReportedProblem> problems) {
        JsonArray array = new JsonArray();
        for (ReportedProblem problem : problems) {
            array.add(new JsonObject()
                    .put("kind", problem.kind)
                    .put("subject", problem.subject)
                    .put("message", problem.message)
                    .put("remedy", problem.remedy));
        }
        return array;
    }

    /**
     * Decodes the result of {@link #toJson}.
     *
     * @throws ClassCastException if an element is not an object
     */
    public static List<ReportedProblem> fromJson(JsonArray array) {
        return array.stream()
                .map(JsonObject.class::cast)
                .map(json -> new ReportedProblem(
                        json.getString("kind", ""),
                        json.getString("subject", ""),
                        json.getString("message", ""),
                        json.getString("remedy", "")))
                .toList();
    }
}
