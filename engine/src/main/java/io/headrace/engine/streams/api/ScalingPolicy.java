/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

/**
 * Defines how a stream's segment count adapts to load.
 *
 * @param targetRate the positive target per segment in KB/s or events/s; 0 for a fixed policy
 * @param scaleFactor the maximum number of parts per split, at least 1 (treated as 2); 0 for a fixed policy
 * @param minSegments the minimum and initial segment count, or the exact count for a fixed policy; at least 1
 */
public record ScalingPolicy(Type type, int targetRate, int scaleFactor, int minSegments) {

    /** The scaling criterion. Persisted by ordinal; do not reorder. */
    public enum Type {
        FIXED_NUM_SEGMENTS,
        BY_RATE_IN_KBYTES_PER_SEC,
        BY_RATE_IN_EVENTS_PER_SEC
    }

    /** Maximum number of active segments per stream. */
    public static final int MAX_SEGMENTS = 10_000;

    public static ScalingPolicy fixed(int segments) {
        return new ScalingPolicy(Type.FIXED_NUM_SEGMENTS, 0, 0, segments);
    }

    public boolean isFixed() {
        return type == Type.FIXED_NUM_SEGMENTS;
    }

    /** Returns the segment store's code for the policy type. */
    public int storeType() {
        return switch (type) {
            case FIXED_NUM_SEGMENTS -> 0;
            case BY_RATE_IN_KBYTES_PER_SEC -> 1;
            case BY_RATE_IN_EVENTS_PER_SEC -> 2;
        };
    }

    public boolean isValid() {
        boolean rates = isFixed() || (targetRate > 0 && scaleFactor >= 1);
        return rates && minSegments >= 1 && minSegments <= MAX_SEGMENTS;
    }
}
