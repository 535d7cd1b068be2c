/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.codec.WireName;
import io.headrace.engine.segments.LoadOptions;
import io.headrace.engine.segments.SegmentLoad;

/**
 * The auto-scaling thresholds. Rates are compared with the target rate of the stream's policy.
 *
 * @param windows the rate windows; a rate is used only once the segment has been measured for longer than its window
 * @param coolDownMillis how long a segment must be measured before it can scale, so that one change takes effect before
 *     the next
 * @param coldMillis the TTL of a cold marker for low load; the marker is not logged again during that time
 * @param maxReportAgeMillis the maximum age of a usable load report
 */
public record ScaleLimits(
        @WireName("measured") LoadOptions windows,
        long coolDownMillis,
        long coldMillis,
        @WireName("validMillis") long maxReportAgeMillis) {

    /** The multiple of the target rate that, over the short window, indicates a burst and triggers a split. */
    public static final double SHORT_FACTOR = 5;

    /** The multiple of the target rate that triggers a split over the medium window. */
    public static final double MEDIUM_FACTOR = 2;

    /**
     * The multiple of the target rate that indicates sustained load over the long window. Load below the target in all
     * three windows is low.
     */
    public static final double LONG_FACTOR = 1;

    /**
     * Low load is sustained if it is also below this fraction of the target over the longest window. Merging two such
     * segments does not exceed the target.
     */
    public static final double LOW_FACTOR = 0.5;

    /** Maximum number of segments per merge. */
    public static final int MAX_MERGED = 3;

    public static final ScaleLimits DEFAULT = atPace(1);

    /** Returns the default limits with all durations divided by {@code pace}, like {@link LoadOptions#atPace}. */
    public static ScaleLimits atPace(int pace) {
        LoadOptions windows = LoadOptions.atPace(pace);
        long tenMinutes = windows.longMillis();
        return new ScaleLimits(windows, tenMinutes, tenMinutes, tenMinutes);
    }

    /** Returns the remaining cooldown in milliseconds, or 0 if the segment may be scaled. */
    public long remainingCoolDownMillis(SegmentLoad load) {
        return load.silent() ? 0 : Math.max(0, coolDownMillis - load.ageMillis());
    }
}
