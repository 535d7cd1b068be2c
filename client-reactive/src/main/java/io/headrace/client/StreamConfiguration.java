/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;

/**
 * The immutable configuration of a stream.
 *
 * @param scaling how the segment count adapts to load
 * @param retention how much data is retained
 * @param tags labels for looking up streams within a scope
 * @param timestampTimeout how long watermarks wait for a writer that has stopped calling {@link EventWriter#noteTime};
 *     zero disables waiting
 * @param rolloverBytes the chunk size in long-term storage, in bytes, or 0 for the server default; values below 1 MiB
 *     are rounded up
 * @param format what is stored for each event; fixed when the stream is created
 */
public record StreamConfiguration(
        ScalingPolicy scaling,
        RetentionPolicy retention,
        Set<String> tags,
        Duration timestampTimeout,
        long rolloverBytes,
        StreamFormat format) {

    public StreamConfiguration {
        tags = Set.copyOf(tags);
    }

    /** Creates a configuration with the format {@link StreamFormat#VALUES}. */
    public StreamConfiguration(
            ScalingPolicy scaling,
            RetentionPolicy retention,
            Set<String> tags,
            Duration timestampTimeout,
            long rolloverBytes) {
        this(scaling, retention, tags, timestampTimeout, rolloverBytes, StreamFormat.VALUES);
    }

    /**
     * Returns a configuration with a fixed segment count and unlimited retention.
     *
     * @throws IllegalArgumentException if {@code segments} is less than 1
     */
    public static StreamConfiguration fixed(int segments) {
        return of(new ScalingPolicy.Fixed(segments));
    }

    /** Returns a configuration with the given scaling policy, unlimited retention and no tags. */
    public static StreamConfiguration of(ScalingPolicy scaling) {
        return new StreamConfiguration(scaling, new RetentionPolicy.Unlimited(), Set.of(), Duration.ZERO, 0);
    }

    /** Returns a copy with the given scaling policy. */
    public StreamConfiguration withScaling(ScalingPolicy policy) {
        return new StreamConfiguration(policy, retention, tags, timestampTimeout, rolloverBytes, format);
    }

    /** Returns a copy with the given retention policy. */
    public StreamConfiguration withRetention(RetentionPolicy policy) {
        return new StreamConfiguration(scaling, policy, tags, timestampTimeout, rolloverBytes, format);
    }

    /** Returns a copy with the given timeout, after which idle writers no longer delay watermarks. */
    public StreamConfiguration withTimestampTimeout(Duration timeout) {
        return new StreamConfiguration(scaling, retention, tags, timeout, rolloverBytes, format);
    }

    /** Returns a copy with the given format. */
    public StreamConfiguration withFormat(StreamFormat newFormat) {
        return new StreamConfiguration(scaling, retention, tags, timestampTimeout, rolloverBytes, newFormat);
    }

    /**
     * Returns a copy with the given tags instead of the current ones.
     *
     * @throws IllegalArgumentException if the tags contain duplicates
     */
    public StreamConfiguration withTags(String... newTags) {
        return new StreamConfiguration(
                scaling, retention, new TreeSet<>(Set.of(newTags)), timestampTimeout, rolloverBytes, format);
    }
}
