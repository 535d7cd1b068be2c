/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The assignment of partitions to nodes, as stored in the registry. It is only a preference: if it is lost, partitions
 * move, but no data is affected.
 *
 * @param version the registry's version of the entry that this assignment was read or derived from; -1 if none exists
 * @param nodes the assigned node ID, by partition
 * @param members the nodes that the assignment was made for, and nodes that failed recently, by ID
 * @param balancedMillis by partition, the time of a recent move because of load, in epoch milliseconds
 * @param history the latest moves, newest first
 */
public record PartitionAssignment(
        int version,
        Map<String, String> nodes,
        Map<String, Member> members,
        Map<String, Long> balancedMillis,
        List<PartitionMove> history) {
    /** The state of a cluster that has not stored an assignment. */
    public static final PartitionAssignment NONE = empty(-1);

    private static final int FORMAT = 1;

    // These limits keep the entry well below ZooKeeper's maximum of 1 MB.
    private static final int MAX_HISTORY_MOVES = 200;
    private static final int MAX_HISTORY_PARTITIONS = 2_048;

    /**
     * What an assignment records about a node.
     *
     * @param weight the node's weight; 0 if it is drained or not running
     * @param failures the number of times in quick succession that the node left without being drained
     * @param failedMillis the time of the latest of these failures, in epoch milliseconds
     * @param isFlapping whether the node is running but has not received its share because of these failures
     */
    public record Member(int weight, int failures, long failedMillis, boolean isFlapping) {
        static final Member UNKNOWN = new Member(0, 0, 0, false);

        private JsonObject toJson() {
            return JsonObject.of(
                    "weight", weight, "failures", failures, "failed", failedMillis, "flapping", isFlapping);
        }

        private static Member fromJson(JsonObject json) {
            return new Member(
                    json.getInteger("weight"),
                    json.getInteger("failures"),
                    json.getLong("failed"),
                    json.getBoolean("flapping"));
        }
    }

    public PartitionAssignment {
        nodes = Map.copyOf(nodes);
        members = Map.copyOf(members);
        balancedMillis = Map.copyOf(balancedMillis);
        history = List.copyOf(history);
    }

    /** Returns an assignment without partitions, which stands in for an unreadable entry with the given version. */
    public static PartitionAssignment empty(int version) {
        return new PartitionAssignment(version, Map.of(), Map.of(), Map.of(), List.of());
    }

    Member member(String node) {
        return members.getOrDefault(node, Member.UNKNOWN);
    }

    /** Returns a warning for each flapping node, sorted by node ID. */
    public Map<String, String> flappingWarnings() {
        Map<String, String> warnings = new TreeMap<>();
        members.forEach((node, member) -> {
            if (member.isFlapping) {
                warnings.put(
                        node,
                        "node %s failed %d times in quick succession; its partitions move back after %d minutes without a failure"
                                .formatted(node, member.failures, AssignmentPlanner.FAILURE_MEMORY.toMinutes()));
            }
        });
        return warnings;
    }

    /** Returns a copy with the moves applied in order and added to the history. */
    PartitionAssignment withMoves(List<PartitionMove> moves) {
        Map<String, String> assigned = new HashMap<>(nodes);
        List<PartitionMove> latest = new ArrayList<>(history);
        for (PartitionMove move : moves) {
            move.partitions().forEach(partition -> assigned.put(partition, move.to()));
            latest.add(0, move);
        }
        int kept = 0;
        int partitions = 0;
        while (kept < Math.min(latest.size(), MAX_HISTORY_MOVES) && partitions < MAX_HISTORY_PARTITIONS) {
            partitions += latest.get(kept++).partitions().size();
        }
        return new PartitionAssignment(version, assigned, members, balancedMillis, latest.subList(0, kept));
    }

    /** Returns the JSON representation, which excludes the version. */
    public JsonObject toJson() {
        return new JsonObject()
                .put("format", FORMAT)
                .put("nodes", encode(nodes, node -> node))
                .put("members", encode(members, Member::toJson))
                .put("balanced", encode(balancedMillis, millis -> millis))
                .put(
                        "history",
                        new JsonArray(
                                history.stream().map(PartitionMove::toJson).toList()));
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws IllegalArgumentException if the JSON is invalid or has a newer format
     */
    public static PartitionAssignment fromJson(int version, JsonObject json) {
        try {
            if (json.getInteger("format") != FORMAT) {
                throw new IllegalArgumentException(
                        "unsupported assignment format " + json.getInteger("format") + ", expected " + FORMAT);
            }
            return new PartitionAssignment(
                    version,
                    decode(json.getJsonObject("nodes"), String.class::cast),
                    decode(json.getJsonObject("members"), member -> Member.fromJson((JsonObject) member)),
                    decode(json.getJsonObject("balanced"), millis -> ((Number) millis).longValue()),
                    json.getJsonArray("history").stream()
                            .map(move -> PartitionMove.fromJson((JsonObject) move))
                            .toList());
        } catch (ClassCastException | NullPointerException e) {
            throw new IllegalArgumentException("the assignment has a missing or invalid field", e);
        }
    }

    private static <T> JsonObject encode(Map<String, T> values, Function<T, Object> encoder) {
        JsonObject json = new JsonObject();
        new TreeMap<>(values).forEach((key, value) -> json.put(key, encoder.apply(value)));
        return json;
    }

    private static <T> Map<String, T> decode(JsonObject json, Function<Object, T> decoder) {
        Map<String, T> values = new HashMap<>();
        json.forEach(field -> values.put(field.getKey(), decoder.apply(field.getValue())));
        return values;
    }
}
