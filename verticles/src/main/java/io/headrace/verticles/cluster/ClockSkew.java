/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.time.Duration;

/**
 * Evaluates the clock skew between two machines. Safety does not depend on clocks, but time-based features are off by
 * the amount of skew.
 */
public final class ClockSkew {
    /** Skew above this threshold is reported to operators. */
    public static final Duration TOLERANCE = Duration.ofSeconds(5);

    private ClockSkew() {}

    /** Returns whether the skew is large enough to report. A negative value means that the clock is behind. */
    public static boolean exceedsTolerance(long aheadMillis) {
        return Math.abs(aheadMillis) > TOLERANCE.toMillis();
    }

    /** Formats the skew as a message fragment that follows the name of the clock. */
    public static String describe(long aheadMillis) {
        return "is " + Math.abs(aheadMillis) / 1_000 + " s " + (aheadMillis < 0 ? "behind" : "ahead of")
                + " ZooKeeper's";
    }
}
