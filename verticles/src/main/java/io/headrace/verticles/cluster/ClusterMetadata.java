/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.codecs.name.Slots;
import io.headrace.verticles.host.FeatureLevel;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * Immutable cluster metadata, set by the first node that starts.
 *
 * @param id the unique cluster ID
 * @param segments the {@code segments} partition for each slot
 * @param streams the {@code streams} partition for each slot
 */
public record ClusterMetadata(String id, List<Integer> segments, List<Integer> streams) {
    private static final int FORMAT = 1;

    /** Adds the stored feature level. The label in long-term storage has none. */
    private static final int FORMAT_WITH_LEVEL = 2;

    public ClusterMetadata {
        segments = List.copyOf(segments);
        streams = List.copyOf(streams);
        if (segments.size() != Slots.COUNT || streams.size() != Slots.COUNT) {
            throw new IllegalArgumentException("slot tables must have " + Slots.COUNT + " entries, got "
                    + segments.size() + " and " + streams.size());
        }
    }

    public int segmentsPartitions() {
        return partitionCount(segments);
    }

    public int streamsPartitions() {
        return partitionCount(streams);
    }

    private static int partitionCount(List<Integer> table) {
        return table.stream().mapToInt(Integer::intValue).max().orElseThrow() + 1;
    }

    /** Returns the JSON representation. */
    public JsonObject toJson() {
        return new JsonObject()
                .put("format", FORMAT)
                .put("id", id)
                .put("segments", new JsonArray(segments))
                .put("streams", new JsonArray(streams));
    }

    /** Returns the JSON representation, which only versions that support {@code level} can parse. */
    public JsonObject toJson(FeatureLevel level) {
        return toJson().put("format", FORMAT_WITH_LEVEL).put("level", level.number());
    }

    /** Returns the highest level that stored metadata allows. */
    public static FeatureLevel storedLevel(JsonObject json) {
        return new FeatureLevel(json.getInteger("level", FeatureLevel.NONE.number()));
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws IllegalArgumentException if the JSON is invalid or has a newer format
     */
    public static ClusterMetadata fromJson(JsonObject json) {
        try {
            int format = json.getInteger("format");
            if (format != FORMAT && format != FORMAT_WITH_LEVEL) {
                throw new IllegalArgumentException("unsupported cluster metadata format " + format
                        + ", expected at most " + FORMAT_WITH_LEVEL + "; upgrade Headrace");
            }
            if (!FeatureLevel.LATEST.supports(storedLevel(json))) {
                throw new IllegalArgumentException("the cluster requires feature level "
                        + storedLevel(json).number() + ", but this version has level " + FeatureLevel.LATEST.number()
                        + "; upgrade Headrace");
            }
            return new ClusterMetadata(
                    json.getString("id"),
                    toIntegers(json.getJsonArray("segments")),
                    toIntegers(json.getJsonArray("streams")));
        } catch (ClassCastException | NullPointerException e) {
            throw new IllegalArgumentException("invalid cluster metadata: " + json.encode(), e);
        }
    }

    private static List<Integer> toIntegers(JsonArray array) {
        return array.stream().map(Integer.class::cast).toList();
    }
}
