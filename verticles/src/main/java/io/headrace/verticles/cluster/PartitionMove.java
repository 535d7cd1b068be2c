/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * A decision to move partitions from one node to another.
 *
 * @param timeMillis the time of the decision, in epoch milliseconds
 * @param from the ID of the previously assigned node
 * @param to the ID of the newly assigned node
 * @param reason an explanation for operators
 */
public record PartitionMove(long timeMillis, List<String> partitions, String from, String to, String reason) {
    public PartitionMove {
        partitions = List.copyOf(partitions);
    }

    /** Returns the JSON representation, which is used in ZooKeeper and in {@code /health}. */
    public JsonObject toJson() {
        return JsonObject.of(
                "time", timeMillis, "partitions", new JsonArray(partitions), "from", from, "to", to, "reason", reason);
    }

    static PartitionMove fromJson(JsonObject json) {
        return new PartitionMove(
                json.getLong("time"),
                json.getJsonArray("partitions").stream().map(String.class::cast).toList(),
                json.getString("from"),
                json.getString("to"),
                json.getString("reason"));
    }
}
