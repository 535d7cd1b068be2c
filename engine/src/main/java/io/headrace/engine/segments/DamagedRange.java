/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * A range of a segment that is corrupt or missing in long-term storage, or that starts with an invalid event.
 *
 * @param segmentId the segment ID within its partition
 * @param segment the qualified segment name
 * @param from the start offset, inclusive
 * @param to the end offset, exclusive
 * @param resumeOffset the first known event boundary at or after {@code to}
 * @param skipped whether an operator has allowed readers to continue at {@code resumeOffset}
 * @param cause a description of the error, including the chunk name
 */
public record DamagedRange(
        long segmentId, String segment, long from, long to, long resumeOffset, boolean skipped, String cause) {
    /** Identifies the ranges of invalid events in logs and snapshots, so it must not change. */
    static final String INVALID_EVENT = "invalid event frame";

    boolean isInvalidEvent() {
        return cause.equals(INVALID_EVENT);
    }

    DamagedRange withOffsets(long newFrom, long newTo) {
        return new DamagedRange(segmentId, segment, newFrom, newTo, resumeOffset, skipped, cause);
    }

    DamagedRange asSkipped() {
        return new DamagedRange(segmentId, segment, from, to, resumeOffset, true, cause);
    }
}
