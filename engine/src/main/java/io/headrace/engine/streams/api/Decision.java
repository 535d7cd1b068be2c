/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.codec.TypeId;
import java.util.List;

/** An auto-scaling decision for a segment, with its reason. */
public sealed interface Decision {

    Reason reason();

    /** Splits a segment into {@code parts} segments with equal key ranges. */
    @TypeId(1)
    record Split(long segmentId, int parts, Reason reason) implements Decision {}

    /**
     * Merges adjacent segments into one.
     *
     * @param segmentIds the segments in key order
     */
    @TypeId(2)
    record Merge(List<Long> segmentIds, Reason reason) implements Decision {
        public Merge {
            segmentIds = List.copyOf(segmentIds);
        }
    }

    /**
     * Marks a segment as cold, so that it can be merged with cold neighbours.
     *
     * @param untilMillis the marker's expiry time, or {@link Long#MAX_VALUE} if the segment stays cold until load
     *     resumes
     */
    @TypeId(3)
    record Cold(long segmentId, long untilMillis, Reason reason) implements Decision {}

    /** Removes the marker of a segment that is no longer cold. */
    @TypeId(4)
    record Warm(long segmentId, Reason reason) implements Decision {}

    /** Leaves the segment unchanged. */
    @TypeId(5)
    record None(Reason reason) implements Decision {}

    /** The reason for a decision, with a human-readable description. Persisted by ordinal; do not reorder. */
    enum Reason {
        BURST("the rate over the short window exceeds 5 times the target"),
        HIGH("the rate over the medium window exceeds twice the target"),
        ABOVE_TARGET("the rate over the long window exceeds the target"),
        LOW("all rates are below the target, and the rate over the longest window is below half the target"),
        SILENT("the segment was idle throughout the longest window"),
        BACK("load has resumed on a cold segment"),

        FIXED("the number of segments is fixed by the policy"),
        NOT_ACTIVE("the stream is sealed, or is being created or sealed"),
        NO_REPORT("no load has been reported since the controller started"),
        TOO_OLD("the latest report is too old to act on"),
        OTHER_UNIT("the load was measured in the unit of a previous policy"),
        NOT_CURRENT("the segment has already been replaced"),
        COOLING_DOWN("the segment is still in its cooldown period"),
        WITHIN_LIMITS("the load is within the scaling thresholds"),
        LOW_TOO_BRIEFLY("the load is low, but has not been measured over the longest window yet"),
        AT_MINIMUM("the stream is at its policy's minimum segment count"),
        AT_MAXIMUM("the stream has reached the maximum segment count"),
        TOO_NARROW("the segment's key range is too narrow to split"),
        COLD_ALREADY("the segment is already marked cold and has no cold neighbour"),
        BUSY("scaling is postponed while the stream is busy or the heap quota is exhausted");

        private final String text;

        Reason(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }
}
