/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import java.util.TreeMap;

/**
 * Tracks the observed values of a monotonic counter per epoch. An owner must reflect all values from its own and
 * earlier epochs, but not those from later epochs.
 */
final class ObservedMaximum {
    private final TreeMap<Long, Long> byEpoch = new TreeMap<>();

    void observe(long epoch, long value) {
        byEpoch.merge(epoch, value, Math::max);
    }

    /** Returns the minimum value that the owner of this epoch may report, or 0 if none was observed. */
    long lowerBound(long epoch) {
        long max = 0;
        for (long value : byEpoch.headMap(epoch, true).values()) {
            max = Math.max(max, value);
        }
        return max;
    }

    /** Returns the highest value observed in any epoch. */
    long max() {
        return lowerBound(Long.MAX_VALUE);
    }
}
