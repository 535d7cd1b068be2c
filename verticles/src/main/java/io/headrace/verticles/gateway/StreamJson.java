/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Converts stream configurations to and from JSON, using the field names and units of Pravega's REST API. */
final class StreamJson {
    static final String FORMAT = "format";

    /** Fields allowed in a create or update request. */
    static final Set<String> FIELDS = Set.of(
            "scopeName",
            "streamName",
            "scalingPolicy",
            "retentionPolicy",
            "streamTags",
            "timestampAggregationTimeout",
            "rolloverSizeBytes",
            FORMAT);

    private static final long MIB = 1 << 20;
    private static final long MINUTE_MILLIS = 60_000;
    private static final long MAX_DAYS = 1_000_000;
    private static final Set<String> PERIOD = Set.of("days", "hours", "minutes");

    private enum Retention {
        LIMITED_DAYS,
        LIMITED_SIZE_MB
    }

    private enum Format {
        VALUES,
        RECORDS
    }

    private StreamJson() {}

    /**
     * Describes an existing stream.
     *
     * @param withDetails whether to add the fields that Pravega's model classes reject
     */
    static JsonObject of(StreamReply.Configuration stream, boolean withDetails) {
        JsonObject json = of(stream.stream(), stream.configuration(), withDetails);
        StreamReply.Identity identity = stream.identity();
        return withDetails
                ? json.put("id", identity.id().toString()).put("firstSegmentNumber", identity.firstNumber())
                : json;
    }

    static JsonObject of(StreamName stream, StreamConfiguration configuration, boolean withDetails) {
        JsonObject json = addSettings(
                JsonObject.of("scopeName", stream.scope(), "streamName", stream.stream()), configuration, "tags");
        return withDetails && configuration.storesRecords() ? json.put(FORMAT, Format.RECORDS.name()) : json;
    }

    /** Returns a configuration in the form that {@link #read} accepts. */
    static JsonObject asRequest(StreamConfiguration configuration) {
        return addSettings(new JsonObject(), configuration, "streamTags")
                .put(FORMAT, (configuration.storesRecords() ? Format.RECORDS : Format.VALUES).name());
    }

    private static JsonObject addSettings(JsonObject json, StreamConfiguration configuration, String tagsField) {
        json.put("scalingPolicy", scaling(configuration.scaling()));
        RetentionPolicy retention = configuration.retention();
        if (retention != null) {
            json.put("retentionPolicy", retention(retention));
        }
        return json.put(tagsField, new JsonArray(List.copyOf(configuration.tags())))
                .put("timestampAggregationTimeout", configuration.timestampAggregationTimeoutMillis())
                .put("rolloverSizeBytes", configuration.rolloverBytes());
    }

    private static JsonObject scaling(ScalingPolicy policy) {
        JsonObject json = new JsonObject().put("type", policy.type().name());
        if (!policy.isFixed()) {
            json.put("targetRate", policy.targetRate()).put("scaleFactor", policy.scaleFactor());
        }
        return json.put("minSegments", policy.minSegments());
    }

    private static JsonObject retention(RetentionPolicy policy) {
        boolean limited = policy.max() != Long.MAX_VALUE;
        if (policy.type() == RetentionPolicy.Type.SIZE) {
            JsonObject json = new JsonObject()
                    .put("type", Retention.LIMITED_SIZE_MB.name())
                    .put("value", ceilDiv(policy.min(), MIB));
            return limited ? json.put("maxValue", ceilDiv(policy.max(), MIB)) : json;
        }
        Duration min = minutes(policy.min());
        JsonObject json = new JsonObject()
                .put("type", Retention.LIMITED_DAYS.name())
                .put("value", min.toDays())
                .put("timeBasedRetention", period(min));
        return limited
                ? json.put("maxValue", minutes(policy.max()).toDays())
                        .put("maxTimeBasedRetention", period(minutes(policy.max())))
                : json;
    }

    private static Duration minutes(long millis) {
        return Duration.ofMinutes(ceilDiv(millis, MINUTE_MILLIS));
    }

    /**
     * Rounds up so that retention does not shrink when a client sends this value back while updating another setting.
     */
    private static long ceilDiv(long amount, long unit) {
        return amount / unit + (amount % unit == 0 ? 0 : 1);
    }

    private static JsonObject period(Duration duration) {
        return new JsonObject()
                .put("days", duration.toDays())
                .put("hours", duration.toHoursPart())
                .put("minutes", duration.toMinutesPart());
    }

    /** @throws ProblemException with status 400 if a field is invalid */
    static StreamConfiguration read(JsonBody body) {
        JsonBody scaling = body.object("scalingPolicy");
        if (scaling == null) {
            throw ProblemException.badRequest(
                    "scalingPolicy is required, for example {\"type\": \"FIXED_NUM_SEGMENTS\","
                            + " \"minSegments\": 1}");
        }
        StreamConfiguration configuration = new StreamConfiguration(
                readScaling(scaling),
                readRetention(body.object("retentionPolicy")),
                body.number("timestampAggregationTimeout", 0, Long.MAX_VALUE),
                body.texts("streamTags"),
                body.number("rolloverSizeBytes", 0, Long.MAX_VALUE),
                body.has(FORMAT) && body.enumValue(FORMAT, Format.class) == Format.RECORDS);
        if (!configuration.isValid()) {
            throw ProblemException.badRequest("invalid stream configuration: at most " + StreamConfiguration.MAX_TAGS
                    + " tags of at most " + StreamConfiguration.MAX_TAG_LENGTH
                    + " characters are allowed, and retentionPolicy.maxValue must not be less than"
                    + " retentionPolicy.value");
        }
        return configuration;
    }

    private static ScalingPolicy readScaling(JsonBody body) {
        body.allowOnly(Set.of("type", "targetRate", "scaleFactor", "minSegments"));
        ScalingPolicy.Type type = body.enumValue("type", ScalingPolicy.Type.class);
        int minSegments = (int) body.number("minSegments", 1, ScalingPolicy.MAX_SEGMENTS);
        return type == ScalingPolicy.Type.FIXED_NUM_SEGMENTS
                ? ScalingPolicy.fixed(minSegments)
                : new ScalingPolicy(
                        type,
                        (int) body.number("targetRate", 1, Integer.MAX_VALUE),
                        (int) body.number("scaleFactor", 1, ScalingPolicy.MAX_SEGMENTS),
                        minSegments);
    }

    private static @Nullable RetentionPolicy readRetention(@Nullable JsonBody body) {
        if (body == null) {
            return null;
        }
        body.allowOnly(Set.of("type", "value", "timeBasedRetention", "maxValue", "maxTimeBasedRetention"));
        if (body.enumValue("type", Retention.class) == Retention.LIMITED_SIZE_MB) {
            long max = body.number("maxValue", 0, Long.MAX_VALUE / MIB) * MIB;
            return new RetentionPolicy(
                    RetentionPolicy.Type.SIZE, body.number("value", 0, Long.MAX_VALUE / MIB) * MIB, limit(max));
        }
        return new RetentionPolicy(
                RetentionPolicy.Type.TIME,
                readMillis(body, "value", "timeBasedRetention"),
                limit(readMillis(body, "maxValue", "maxTimeBasedRetention")));
    }

    /**
     * Parses a duration given in whole days, as an exact period, or both. Zero means unset, because generated clients
     * send all fields. Conflicting values are rejected, since it is unknown which one the client edited.
     */
    private static long readMillis(JsonBody body, String days, String exact) {
        Duration whole = Duration.ofDays(body.number(days, 0, MAX_DAYS));
        JsonBody period = body.object(exact);
        Duration given = period == null ? Duration.ZERO : duration(period);
        if (given.isZero()) {
            return whole.toMillis();
        }
        if (!whole.isZero() && whole.toDays() != given.toDays()) {
            throw ProblemException.badRequest("retentionPolicy." + days + " is " + whole.toDays() + " days, but "
                    + exact + " is " + given.toDays() + " days; omit one of them");
        }
        return given.toMillis();
    }

    private static Duration duration(JsonBody period) {
        period.allowOnly(PERIOD);
        return Duration.ofDays(period.number("days", 0, MAX_DAYS))
                .plusHours(period.number("hours", 0, MAX_DAYS))
                .plusMinutes(period.number("minutes", 0, MAX_DAYS));
    }

    private static long limit(long max) {
        return max == 0 ? Long.MAX_VALUE : max;
    }
}
