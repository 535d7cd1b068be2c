/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * The write load of a segment, as one exponentially weighted moving average per {@link LoadOptions} window.
 *
 * @param scaleType the rate unit from the scaling policy: 1 for KiB/s, 2 for events/s
 * @param shortRate the average over the short window
 * @param mediumRate the average over the medium window
 * @param longRate the average over the long window
 * @param longestRate the average over the longest window
 * @param ageMillis the time since measurement started
 * @param atMillis the time at which the rates were sampled
 * @param silent whether the segment is idle, in which case no further report is sent until the next write
 */
public record SegmentLoad(
        int scaleType,
        double shortRate,
        double mediumRate,
        double longRate,
        double longestRate,
        long ageMillis,
        long atMillis,
        boolean silent) {

    /** Creates the load of a segment that has been idle for {@code ageMillis}. */
    public static SegmentLoad idle(int scaleType, long ageMillis, long atMillis) {
        return new SegmentLoad(scaleType, 0, 0, 0, 0, ageMillis, atMillis, true);
    }
}
