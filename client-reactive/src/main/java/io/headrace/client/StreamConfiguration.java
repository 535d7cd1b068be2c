/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a stream.
 *
 * <p>Build an instance from a factory method and the {@code with} methods. They throw {@link IllegalArgumentException}
 * for an invalid value.
 */
public final class StreamConfiguration {

    private final ScalingPolicy scaling;
    private final RetentionPolicy retention;
    private final Set<String> tags;
    private final Duration timestampTimeout;
    private final long rolloverBytes;
    private final @Nullable StreamFormat format;
    private final StreamLineage lineage;

    private StreamConfiguration(
            ScalingPolicy scaling,
            RetentionPolicy retention,
            Set<String> tags,
            Duration timestampTimeout,
            long rolloverBytes,
            @Nullable StreamFormat format,
            StreamLineage lineage) {

        this.scaling = scaling;
        this.retention = retention;
        this.tags = Set.copyOf(tags);
        this.timestampTimeout = timestampTimeout;
        this.rolloverBytes = rolloverBytes;
        this.format = format;
        this.lineage = lineage;
    }

    /** Returns how the segment count adapts to load. */
    public ScalingPolicy scaling() {
        return scaling;
    }

    /** Returns how much data is retained. */
    public RetentionPolicy retention() {
        return retention;
    }

    /**
     * Returns labels for looking up streams within a scope. The server adds {@code headrace.whole-events} to a new stream of
     * records, and keeps it in updates.
     */
    public Set<String> tags() {
        return tags;
    }

    /**
     * Returns how long watermarks wait for a writer that has stopped calling {@link EventWriter#noteTime}; zero
     * disables waiting.
     */
    public Duration timestampTimeout() {
        return timestampTimeout;
    }

    /**
     * Returns the chunk size in long-term storage, in bytes, or 0 for the server default; values below 1 MiB are
     * rounded up.
     */
    public long rolloverBytes() {
        return rolloverBytes;
    }

    /** Returns what is stored for each event, which is fixed when the stream is created. The default is records. */
    public StreamFormat format() {
        return format == null ? StreamFormat.RECORDS : format;
    }

    /**
     * Returns whether the format was chosen with {@link #withFormat} or read from a server. If not, an update keeps the stream's
     * format, and a server that cannot store records creates a stream of values. Not compared by {@link #equals}.
     */
    public boolean hasExplicitFormat() {
        return format != null;
    }

    /** Returns the stream's histories, which the server maintains. Not compared by {@link #equals}. */
    public StreamLineage lineage() {
        return lineage;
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
        return new StreamConfiguration(
                scaling, new RetentionPolicy.Unlimited(), Set.of(), Duration.ZERO, 0, null, StreamLineage.ORIGINAL);
    }

    /** Returns a copy with the given scaling policy. */
    public StreamConfiguration withScaling(ScalingPolicy policy) {
        return new StreamConfiguration(policy, retention, tags, timestampTimeout, rolloverBytes, format, lineage);
    }

    /** Returns a copy with the given retention policy. */
    public StreamConfiguration withRetention(RetentionPolicy policy) {
        return new StreamConfiguration(scaling, policy, tags, timestampTimeout, rolloverBytes, format, lineage);
    }

    /** Returns a copy with the given timeout, after which idle writers no longer delay watermarks. */
    public StreamConfiguration withTimestampTimeout(Duration timeout) {
        return new StreamConfiguration(scaling, retention, tags, timeout, rolloverBytes, format, lineage);
    }

    /** Returns a copy with the given format. */
    public StreamConfiguration withFormat(StreamFormat newFormat) {
        return new StreamConfiguration(scaling, retention, tags, timestampTimeout, rolloverBytes, newFormat, lineage);
    }

    /**
     * Returns a copy with the given tags instead of the current ones.
     *
     * @throws IllegalArgumentException if the tags contain duplicates
     */
    public StreamConfiguration withTags(String... newTags) {
        return new StreamConfiguration(
                scaling, retention, new TreeSet<>(Set.of(newTags)), timestampTimeout, rolloverBytes, format, lineage);
    }

    /** Returns a copy with the given chunk size in bytes, or 0 for the server default. */
    public StreamConfiguration withRolloverBytes(long bytes) {
        return new StreamConfiguration(scaling, retention, tags, timestampTimeout, bytes, format, lineage);
    }

    /** Returns a copy with the given lineage. A server ignores it unless it comes from a mirror. */
    public StreamConfiguration withLineage(StreamLineage newLineage) {
        return new StreamConfiguration(scaling, retention, tags, timestampTimeout, rolloverBytes, format, newLineage);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StreamConfiguration that
                && scaling.equals(that.scaling)
                && retention.equals(that.retention)
                && tags.equals(that.tags)
                && timestampTimeout.equals(that.timestampTimeout)
                && rolloverBytes == that.rolloverBytes
                && format() == that.format();
    }

    @Override
    public int hashCode() {
        return Objects.hash(scaling, retention, tags, timestampTimeout, rolloverBytes, format());
    }

    @Override
    public String toString() {
        return "StreamConfiguration[scaling=" + scaling + ", retention=" + retention + ", tags=" + tags
                + ", timestampTimeout=" + timestampTimeout + ", rolloverBytes=" + rolloverBytes + ", format=" + format()
                + "]";
    }
}
