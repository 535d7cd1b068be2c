/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.node.NodeLimits;

/**
 * Options for measuring segment load. All times are in milliseconds.
 *
 * @param tickMillis the resolution of all rates; writes are averaged over one tick
 * @param shortMillis the shortest averaging window, which detects bursts
 * @param mediumMillis the medium averaging window
 * @param longMillis the long averaging window
 * @param longestMillis the longest averaging window, which detects sustained low load
 * @param reportMillis the minimum interval between reports for one segment
 * @param idleMillis the time without writes after which a segment is reported as idle and no longer measured
 */
public record LoadOptions(
        long tickMillis,
        long shortMillis,
        long mediumMillis,
        long longMillis,
        long longestMillis,
        long reportMillis,
        long idleMillis) {

    /** Maximum speed-up factor, at which a tick lasts a few milliseconds. */
    public static final int MAX_PACE = NodeLimits.MAX_PACE;

    public static final LoadOptions DEFAULT = atPace(1);

    public LoadOptions {
        if (tickMillis < 1 || shortMillis < tickMillis || mediumMillis < shortMillis) {
            throw new IllegalArgumentException("expected 1 <= tickMillis <= shortMillis <= mediumMillis, got "
                    + tickMillis + ", " + shortMillis + ", " + mediumMillis);
        }
        if (longMillis < mediumMillis || longestMillis < longMillis || reportMillis < 1 || idleMillis < reportMillis) {
            throw new IllegalArgumentException(
                    "expected mediumMillis <= longMillis <= longestMillis and 1 <= reportMillis <= idleMillis,"
                            + " got " + mediumMillis + ", " + longMillis + ", " + longestMillis + " and " + reportMillis
                            + ", " + idleMillis);
        }
    }

    /**
     * Returns the default options with all times divided by {@code pace}.
     *
     * @param pace the speed-up factor, between 1 and {@link #MAX_PACE}
     */
    public static LoadOptions atPace(int pace) {
        if (pace < 1 || pace > MAX_PACE) {
            throw new IllegalArgumentException("pace must be between 1 and " + MAX_PACE + ", got " + pace);
        }
        long minute = 60_000 / pace;
        return new LoadOptions(5_000 / pace, 2 * minute, 5 * minute, 10 * minute, 20 * minute, 2 * minute, 20 * minute);
    }
}
