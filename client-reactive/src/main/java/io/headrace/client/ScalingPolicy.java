/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * Determines how a stream's segment count adapts to load. Constructors throw {@link IllegalArgumentException} if a
 * value is out of range.
 */
public sealed interface ScalingPolicy {

    /** Returns the initial and minimum number of segments, at least 1. */
    int minSegments();

    /** Disables auto-scaling. The stream can still be scaled manually. */
    record Fixed(int minSegments) implements ScalingPolicy {
        public Fixed {
            checkPositive(minSegments, "number of segments");
        }
    }

    /**
     * Scales by event rate, splitting hot segments and merging adjacent cold ones.
     *
     * @param eventsPerSecond the target rate per segment, at least 1
     * @param splitInto the number of segments that replace a hot segment, at least 2
     * @param minSegments the initial and minimum number of segments, at least 1
     */
    record ByEventRate(int eventsPerSecond, int splitInto, int minSegments) implements ScalingPolicy {
        public ByEventRate {
            checkRate(eventsPerSecond, splitInto, minSegments);
        }
    }

    /**
     * Scales by data rate, splitting hot segments and merging adjacent cold ones.
     *
     * @param kibibytesPerSecond the target rate per segment in KiB/s, at least 1
     * @param splitInto the number of segments that replace a hot segment, at least 2
     * @param minSegments the initial and minimum number of segments, at least 1
     */
    record ByDataRate(int kibibytesPerSecond, int splitInto, int minSegments) implements ScalingPolicy {
        public ByDataRate {
            checkRate(kibibytesPerSecond, splitInto, minSegments);
        }
    }

    private static void checkRate(int rate, int splitInto, int minSegments) {
        checkPositive(rate, "rate");
        if (splitInto < 2) {
            throw new IllegalArgumentException("split factor must be at least 2, got " + splitInto);
        }
        checkPositive(minSegments, "number of segments");
    }

    private static void checkPositive(int value, String name) {
        if (value <= 0) {
            throw new IllegalArgumentException(name + " must be positive, got " + value);
        }
    }
}
