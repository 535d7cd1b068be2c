/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.text.OutputRow;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats the scaling status of a stream as returned by the HTTP API. */
final class ScalingDescription {
    private static final JsonObject EMPTY = new JsonObject();

    private ScalingDescription() {}

    static OutputRow of(JsonObject scaling) {
        JsonObject policy = scaling.getJsonObject("policy", EMPTY);
        String unit = policy.getString("unit", "events/s");
        Integer target = policy.getInteger("targetRate");
        OutputRow row = new OutputRow()
                .with("stream", scaling.getString("scope") + "/" + scaling.getString("stream"))
                .with("targetRate", target, target == null ? "none (manual scaling)" : target + " " + unit)
                .with("scalingNow", scaling.getBoolean("busy"), scaling.getBoolean("busy", false) ? "yes" : "no");
        List<OutputRow> segments = new ArrayList<>();
        for (JsonObject segment : objects(scaling.getJsonArray("segments"))) {
            segments.add(segmentRow(segment));
        }
        List<OutputRow> decisions = new ArrayList<>();
        for (JsonObject decision : objects(scaling.getJsonArray("decisions"))) {
            decisions.add(new OutputRow()
                    .with("at", decision.getString("at"))
                    .with("segment", decision.getString("segment"))
                    .with("decision", decision.getString("decision"))
                    .with("because", decision.getString("because")));
        }
        return row.with("segments", segments).with("decisions", decisions);
    }

    private static OutputRow segmentRow(JsonObject segment) {
        JsonObject load = segment.getJsonObject("latest", EMPTY).getJsonObject("load", EMPTY);
        JsonObject now = segment.getJsonObject("now", EMPTY);
        OutputRow row = new OutputRow().with("segment", segment.getString("segment"));
        for (String window : List.of("short", "medium", "long")) {
            Double rate = load.getDouble(window);
            row.with(window + "Rate", rate, formatRate(rate));
        }
        return row.with("decision", now.getString("decision")).with("because", now.getString("because"));
    }

    private static String formatRate(@Nullable Double rate) {
        return rate == null ? "-" : String.format(Locale.ROOT, "%,.1f", rate);
    }

    private static List<JsonObject> objects(@Nullable JsonArray array) {
        return array == null
                ? List.of()
                : array.stream().map(JsonObject.class::cast).toList();
    }
}
