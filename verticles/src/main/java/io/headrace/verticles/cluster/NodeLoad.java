/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.codecs.node.NodeLimits;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;

/**
 * The load of a node during one reporting interval.
 *
 * @param node the node ID
 * @param utilization the CPU utilization of the process or of its busiest event loop, whichever is higher; 0 to 1
 * @param partitions the estimated cost of each partition that served throughout the interval, in CPU cores
 */
public record NodeLoad(String node, double utilization, Map<String, Double> partitions) {
    /** Far above any real cost, and low enough that sums stay finite. */
    private static final double MAX_CORES = 1e6;

    public NodeLoad {
        partitions = Map.copyOf(partitions);
        if (!NodeLimits.isValidId(node)
                || !(utilization >= 0 && utilization <= 1)
                || !partitions.values().stream().allMatch(cores -> cores >= 0 && cores <= MAX_CORES)) {
            throw new IllegalArgumentException("the load report has an invalid node ID or a value out of range");
        }
    }

    /** Returns the event bus message. Receivers ignore unknown fields. */
    public JsonObject toJson() {
        JsonObject costs = new JsonObject();
        partitions.forEach(costs::put);
        return JsonObject.of("node", node, "utilization", utilization, "partitions", costs);
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws IllegalArgumentException if the message is not a valid report
     */
    public static NodeLoad fromJson(Object message) {
        try {
            JsonObject json = (JsonObject) message;
            Map<String, Double> costs = new HashMap<>();
            json.getJsonObject("partitions")
                    .forEach(cost -> costs.put(cost.getKey(), ((Number) cost.getValue()).doubleValue()));
            return new NodeLoad(json.getString("node"), json.getDouble("utilization"), costs);
        } catch (ClassCastException | NullPointerException e) {
            throw new IllegalArgumentException("the load report has a missing or invalid field", e);
        }
    }
}
