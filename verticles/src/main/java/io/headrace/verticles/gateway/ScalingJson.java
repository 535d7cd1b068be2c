/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.segments.LoadOptions;
import io.headrace.engine.segments.SegmentLoad;
import io.headrace.engine.streams.api.Decision;
import io.headrace.engine.streams.api.ScaleLimits;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.ScalingVerdict;
import io.headrace.engine.streams.api.StreamReply.PastEpoch;
import io.headrace.engine.streams.api.StreamReply.PastSegment;
import io.headrace.engine.streams.api.StreamReply.Scaling;
import io.headrace.engine.streams.api.StreamReply.SegmentScaling;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Converts a stream's scaling state to JSON. Durations are in seconds. Segments are identified by name rather than ID
 * because not all JSON parsers support 64-bit integers.
 */
final class ScalingJson {
    private static final double MILLIS_PER_SECOND = 1000;

    private ScalingJson() {}

    static JsonObject of(Scaling scaling) {
        JsonObject json = new JsonObject()
                .put("scope", scaling.stream().scope())
                .put("stream", scaling.stream().stream())
                .put("policy", policy(scaling.policy()))
                .put("epoch", scaling.epoch())
                .put("busy", scaling.busy());
        if (!scaling.policy().isFixed()) {
            json.put("limits", limits(scaling.limits(), scaling.policy().targetRate()));
        }
        return json.put("segments", array(scaling.segments(), segment -> segment(segment, scaling.limits())))
                .put("decisions", array(scaling.verdicts(), verdict -> verdict(verdict, scaling.limits())));
    }

    /**
     * Converts the scaling history to Pravega's REST format: the segments after each event, and the split and merge
     * counts. The first entry is the last event before the requested interval.
     */
    static JsonArray events(List<PastEpoch> epochs) {
        JsonArray events = new JsonArray();
        PastEpoch previous = null;
        for (PastEpoch epoch : epochs) {
            events.add(new JsonObject()
                    .put("timestamp", epoch.createdMillis())
                    .put("segments", array(epoch.segments(), ScalingJson::pastSegment))
                    .put("splits", previous == null ? 0 : countSplits(previous, epoch))
                    .put("merges", previous == null ? 0 : countSplits(epoch, previous)));
            previous = epoch;
        }
        return events;
    }

    private static JsonObject pastSegment(PastSegment past) {
        long id = past.segment().id();
        return new JsonObject()
                .put("number", SegmentName.numberOf(id))
                .put("epoch", SegmentName.epochOf(id))
                .put("start", past.createdMillis())
                .put("keyStart", past.segment().low())
                .put("keyEnd", past.segment().high());
    }

    /** Counts the segments of one epoch whose key range overlaps several segments of the other. */
    private static long countSplits(PastEpoch one, PastEpoch other) {
        NavigableSet<Double> bounds = new TreeSet<>();
        other.segments().forEach(past -> bounds.add(past.segment().low()));
        return one.segments().stream()
                .map(PastSegment::segment)
                .filter(segment -> {
                    Double bound = bounds.higher(segment.low());
                    return bound != null && bound < segment.high();
                })
                .count();
    }

    private static JsonObject policy(ScalingPolicy policy) {
        JsonObject json = new JsonObject().put("type", policy.type().name());
        if (!policy.isFixed()) {
            json.put("targetRate", policy.targetRate())
                    .put("unit", unit(policy.storeType()))
                    .put("scaleFactor", policy.scaleFactor());
        }
        return json.put("minSegments", policy.minSegments());
    }

    private static String unit(int scaleType) {
        return scaleType == 1 ? "KiB/s" : "events/s";
    }

    private static JsonObject limits(ScaleLimits limits, int target) {
        LoadOptions measured = limits.windows();
        return new JsonObject()
                .put(
                        "short",
                        limit(measured.shortMillis(), target).put("splitAbove", target * ScaleLimits.SHORT_FACTOR))
                .put(
                        "medium",
                        limit(measured.mediumMillis(), target).put("splitAbove", target * ScaleLimits.MEDIUM_FACTOR))
                .put("long", limit(measured.longMillis(), target).put("splitAbove", target * ScaleLimits.LONG_FACTOR))
                .put("longest", limit(measured.longestMillis(), target * ScaleLimits.LOW_FACTOR))
                .put("coolDownSeconds", seconds(limits.coolDownMillis()))
                .put("coldSeconds", seconds(limits.coldMillis()))
                .put("reportValidSeconds", seconds(limits.maxReportAgeMillis()));
    }

    private static JsonObject limit(long windowMillis, double coldBelow) {
        return new JsonObject().put("windowSeconds", seconds(windowMillis)).put("coldBelow", coldBelow);
    }

    private static JsonObject segment(SegmentScaling scaling, ScaleLimits limits) {
        JsonObject json = new JsonObject()
                .put("segment", SegmentName.shortName(scaling.segment().id()))
                .put("low", scaling.segment().low())
                .put("high", scaling.segment().high());
        if (scaling.coldUntilMillis() > 0) {
            json.put("coldUntil", until(scaling.coldUntilMillis()));
        }
        ScalingVerdict latest = scaling.latest();
        if (latest != null) {
            json.put("latest", verdict(latest, limits));
        }
        return json.put("now", decision(scaling.next()));
    }

    private static JsonObject verdict(ScalingVerdict verdict, ScaleLimits limits) {
        return decision(verdict.decision())
                .put("at", time(verdict.atMillis()))
                .put("epoch", verdict.epoch())
                .put("segment", SegmentName.shortName(verdict.segmentId()))
                .put("targetRate", verdict.targetRate())
                .put("load", load(verdict.load()))
                .put("coolDownLeftSeconds", seconds(limits.remainingCoolDownMillis(verdict.load())));
    }

    private static JsonObject load(SegmentLoad load) {
        return new JsonObject()
                .put("unit", unit(load.scaleType()))
                .put("short", load.shortRate())
                .put("medium", load.mediumRate())
                .put("long", load.longRate())
                .put("longest", load.longestRate())
                .put("silent", load.silent())
                .put("measuredSeconds", seconds(load.ageMillis()))
                .put("reportedAt", time(load.atMillis()));
    }

    private static JsonObject decision(Decision decision) {
        JsonObject json = new JsonObject();
        if (decision instanceof Decision.Split d) {
            json.put("decision", "split").put("parts", d.parts());
        } else if (decision instanceof Decision.Merge d) {
            json.put("decision", "merge").put("segments", array(d.segmentIds(), SegmentName::shortName));
        } else if (decision instanceof Decision.Cold d) {
            json.put("decision", "cold").put("until", until(d.untilMillis()));
        } else if (decision instanceof Decision.Warm) {
            json.put("decision", "warm");
        } else {
            json.put("decision", "none");
        }
        return json.put("reason", decision.reason().name())
                .put("because", decision.reason().text());
    }

    private static String until(long millis) {
        return millis == Long.MAX_VALUE ? "there is load again" : time(millis);
    }

    private static String time(long millis) {
        return Instant.ofEpochMilli(millis).toString();
    }

    private static double seconds(long millis) {
        return millis / MILLIS_PER_SECOND;
    }

    private static <T> JsonArray array(Collection<T> values, Function<T, Object> toJson) {
        JsonArray array = new JsonArray();
        values.forEach(value -> array.add(toJson.apply(value)));
        return array;
    }
}
