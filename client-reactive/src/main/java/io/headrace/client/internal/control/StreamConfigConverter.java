/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import io.headrace.client.ProtocolException;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.ScalingPolicy;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamLineage;
import io.headrace.client.StreamName;
import io.headrace.codecs.control.Lineage;
import io.headrace.codecs.control.RetentionPolicy.RetentionPolicyType;
import io.headrace.codecs.control.ScalingPolicy.ScalingPolicyType;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.Tags;
import java.time.Duration;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Converts stream configurations to and from their protobuf representation. */
public final class StreamConfigConverter {
    private StreamConfigConverter() {}

    public static StreamConfig toProto(StreamName stream, StreamConfiguration settings) {
        StreamConfig.Builder config = toBuilder(settings).setStreamInfo(StreamMetadataCalls.toProto(stream));
        StreamLineage lineage = settings.lineage();
        if (!lineage.equals(StreamLineage.ORIGINAL)) {
            Lineage.Builder proto = config.getLineageBuilder().setHistory(lineage.history());
            lineage.forks()
                    .forEach(fork ->
                            proto.addForksBuilder().setHistory(fork.history()).putAllEnd(fork.end()));
        }
        return config.build();
    }

    static StreamConfig.Builder toBuilder(StreamConfiguration settings) {
        return StreamConfig.newBuilder()
                .setScalingPolicy(toProto(settings.scaling()))
                .setRetentionPolicy(toProto(settings.retention()))
                .setTags(Tags.newBuilder().addAllTag(new TreeSet<>(settings.tags())))
                .setTimestampAggregationTimeout(settings.timestampTimeout().toMillis())
                .setRolloverSizeBytes(settings.rolloverBytes())
                .setFormat(
                        switch (settings.format()) {
                            case VALUES -> StreamConfig.Format.FORMAT_VALUES;
                            case RECORDS -> StreamConfig.Format.FORMAT_RECORDS;
                        });
    }

    public static StreamConfiguration fromProto(StreamConfig config) {
        return StreamConfiguration.of(fromProto(config.getScalingPolicy()))
                .withRetention(fromProto(config.getRetentionPolicy()))
                .withTags(Set.copyOf(config.getTags().getTagList()).toArray(String[]::new))
                .withTimestampTimeout(Duration.ofMillis(config.getTimestampAggregationTimeout()))
                .withRolloverBytes(config.getRolloverSizeBytes())
                .withFormat(formatOf(config))
                .withLineage(lineageOf(config));
    }

    static StreamLineage lineageOf(StreamConfig config) {
        return new StreamLineage(
                config.getLineage().getHistory(),
                config.getLineage().getForksList().stream()
                        .map(fork -> new StreamLineage.Fork(fork.getHistory(), new TreeMap<>(fork.getEndMap())))
                        .toList());
    }

    public static StreamFormat formatOf(StreamConfig config) {
        return switch (config.getFormat()) {
            case FORMAT_VALUES -> StreamFormat.VALUES;
            case FORMAT_RECORDS -> StreamFormat.RECORDS;
            case UNRECOGNIZED ->
                throw new ProtocolException("stream " + config.getStreamInfo().getStream() + " has the unknown format "
                        + config.getFormatValue() + "; upgrade the client");
        };
    }

    private static io.headrace.codecs.control.ScalingPolicy toProto(ScalingPolicy policy) {
        io.headrace.codecs.control.ScalingPolicy.Builder builder =
                io.headrace.codecs.control.ScalingPolicy.newBuilder().setMinNumSegments(policy.minSegments());
        if (policy instanceof ScalingPolicy.ByEventRate rate) {
            builder.setScaleType(ScalingPolicyType.BY_RATE_IN_EVENTS_PER_SEC)
                    .setTargetRate(rate.eventsPerSecond())
                    .setScaleFactor(rate.splitInto());
        } else if (policy instanceof ScalingPolicy.ByDataRate rate) {
            builder.setScaleType(ScalingPolicyType.BY_RATE_IN_KBYTES_PER_SEC)
                    .setTargetRate(rate.kibibytesPerSecond())
                    .setScaleFactor(rate.splitInto());
        }
        return builder.build();
    }

    private static ScalingPolicy fromProto(io.headrace.codecs.control.ScalingPolicy policy) {
        int rate = policy.getTargetRate();
        // Other clients may set a scale factor of 1, which the server treats as 2.
        int splitInto = Math.max(2, policy.getScaleFactor());
        int minSegments = policy.getMinNumSegments();
        return switch (policy.getScaleType()) {
            case BY_RATE_IN_EVENTS_PER_SEC -> new ScalingPolicy.ByEventRate(rate, splitInto, minSegments);
            case BY_RATE_IN_KBYTES_PER_SEC -> new ScalingPolicy.ByDataRate(rate, splitInto, minSegments);
            default -> new ScalingPolicy.Fixed(minSegments);
        };
    }

    private static io.headrace.codecs.control.RetentionPolicy toProto(RetentionPolicy policy) {
        io.headrace.codecs.control.RetentionPolicy.Builder builder =
                io.headrace.codecs.control.RetentionPolicy.newBuilder();
        if (policy instanceof RetentionPolicy.ByTime time) {
            builder.setRetentionType(RetentionPolicyType.TIME)
                    .setRetentionParam(time.atLeast().toMillis())
                    .setRetentionMax(time.atMost().toMillis());
        } else if (policy instanceof RetentionPolicy.BySize size) {
            builder.setRetentionType(RetentionPolicyType.SIZE)
                    .setRetentionParam(size.atLeastBytes())
                    .setRetentionMax(size.atMostBytes());
        }
        return builder.build();
    }

    private static RetentionPolicy fromProto(io.headrace.codecs.control.RetentionPolicy policy) {
        long min = policy.getRetentionParam();
        // Other clients encode "no upper bound" as Long.MAX_VALUE.
        long max = policy.getRetentionMax() == Long.MAX_VALUE ? 0 : policy.getRetentionMax();
        return switch (policy.getRetentionType()) {
            case TIME -> new RetentionPolicy.ByTime(Duration.ofMillis(min), Duration.ofMillis(max));
            case SIZE -> new RetentionPolicy.BySize(min, max);
            default -> new RetentionPolicy.Unlimited();
        };
    }
}
