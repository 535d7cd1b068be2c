/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Duration;

/**
 * Determines how much data a stream retains. Between a policy's lower and upper bound, data is retained only while a
 * reader group needs it. Constructors throw {@link IllegalArgumentException} if a bound is negative or a non-zero upper
 * bound is less than the lower bound.
 */
public sealed interface RetentionPolicy {

    /** Retains all data. */
    record Unlimited() implements RetentionPolicy {}

    /**
     * Time-based retention.
     *
     * @param atLeast the minimum time to retain data
     * @param atMost the age at which data is deleted even if a reader group still needs it, or zero for no limit
     */
    record ByTime(Duration atLeast, Duration atMost) implements RetentionPolicy {
        public ByTime {
            checkBounds(atLeast.toMillis(), atMost.toMillis());
        }

        public ByTime(Duration atLeast) {
            this(atLeast, Duration.ZERO);
        }
    }

    /**
     * Size-based retention, which deletes the oldest data first.
     *
     * @param atLeastBytes the minimum number of bytes to retain
     * @param atMostBytes the size in bytes above which data is deleted even if a reader group still needs it, or 0 for
     *     no limit
     */
    record BySize(long atLeastBytes, long atMostBytes) implements RetentionPolicy {
        public BySize {
            checkBounds(atLeastBytes, atMostBytes);
        }

        public BySize(long atLeastBytes) {
            this(atLeastBytes, 0);
        }
    }

    private static void checkBounds(long atLeast, long atMost) {
        if (atLeast < 0 || atMost < 0 || (atMost > 0 && atMost < atLeast)) {
            throw new IllegalArgumentException(
                    "retention bounds must not be negative and the maximum must not be less than the minimum,"
                            + " got minimum " + atLeast + " and maximum " + atMost);
        }
    }
}
