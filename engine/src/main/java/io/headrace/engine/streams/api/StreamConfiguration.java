/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.codec.Since;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The client-defined settings of a stream.
 *
 * @param retention the retention policy, or null to retain all data
 * @param timestampAggregationTimeoutMillis how long an idle writer holds back watermarks
 * @param rolloverBytes the chunk size in long-term storage, or 0 for the store's default
 * @param storesRecords whether clients store a key, timestamp and headers with each event; fixed at creation
 */
public record StreamConfiguration(
        ScalingPolicy scaling,
        @Nullable RetentionPolicy retention,
        long timestampAggregationTimeoutMillis,
        SortedSet<String> tags,
        long rolloverBytes,
        @Since(3) boolean storesRecords) {

    /** Maximum number of tags per stream, including the {@link #WHOLE_EVENTS_TAG}. */
    public static final int MAX_TAGS = 127;

    /** Maximum tag length in characters. */
    public static final int MAX_TAG_LENGTH = 255;

    /**
     * Marks a stream of records in which every append consisted of whole events, so that no record contains bytes of another
     * producer. Versions up to 0.4.0 did not check this. As a tag, it is copied by mirrors and can be set before an upgrade.
     */
    public static final String WHOLE_EVENTS_TAG = "headrace.whole-events";

    public StreamConfiguration {
        tags = Collections.unmodifiableSortedSet(new TreeSet<>(tags));
    }

    /** Creates the configuration of a stream that stores bare values. */
    public StreamConfiguration(
            ScalingPolicy scaling,
            @Nullable RetentionPolicy retention,
            long timestampAggregationTimeoutMillis,
            SortedSet<String> tags,
            long rolloverBytes) {
        this(scaling, retention, timestampAggregationTimeoutMillis, tags, rolloverBytes, false);
    }

    public static StreamConfiguration of(ScalingPolicy scaling) {
        return new StreamConfiguration(scaling, null, 0, Collections.emptySortedSet(), 0);
    }

    /** Returns whether all settings are within their limits. */
    public boolean isValid() {
        return scaling.isValid()
                && rolloverBytes >= 0
                && timestampAggregationTimeoutMillis >= 0
                && (retention == null || (retention.min() >= 0 && retention.min() <= retention.max()))
                && tags.size() <= MAX_TAGS
                && tags.stream().allMatch(tag -> tag.length() <= MAX_TAG_LENGTH);
    }

    public boolean equalsIgnoringTags(StreamConfiguration other) {
        return withTags(other.tags).equals(other);
    }

    public StreamConfiguration withTags(SortedSet<String> newTags) {
        return new StreamConfiguration(
                scaling, retention, timestampAggregationTimeoutMillis, newTags, rolloverBytes, storesRecords);
    }

    /** Returns whether the stream has the {@link #WHOLE_EVENTS_TAG}. */
    public boolean hasWholeEvents() {
        return tags.contains(WHOLE_EVENTS_TAG);
    }

    /** Returns this configuration with the {@link #WHOLE_EVENTS_TAG} added. */
    public StreamConfiguration withWholeEvents() {
        SortedSet<String> extended = new TreeSet<>(tags);
        extended.add(WHOLE_EVENTS_TAG);
        return withTags(extended);
    }

    /** Returns the result of an update, which neither changes the format nor removes the {@link #WHOLE_EVENTS_TAG}. */
    public StreamConfiguration updatedTo(StreamConfiguration requested) {
        StreamConfiguration updated = requested.withRecords(storesRecords);
        return hasWholeEvents() ? updated.withWholeEvents() : updated;
    }

    public StreamConfiguration withRecords(boolean isEnabled) {
        return new StreamConfiguration(
                scaling, retention, timestampAggregationTimeoutMillis, tags, rolloverBytes, isEnabled);
    }
}
