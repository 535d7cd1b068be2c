/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * Bytes of a segment that are corrupt or missing in long-term storage.
 *
 * @param segmentId number of the segment in its partition
 * @param segment qualified name of the segment
 * @param from offset of the first damaged byte
 * @param to offset after the last damaged byte
 * @param resumeOffset the first known event boundary at or after {@code to}
 * @param skipped whether an operator has allowed readers to continue at {@code resumeOffset}
 * @param cause names the chunk and its fault
 */
public record DamagedRange(
        long segmentId, String segment, long from, long to, long resumeOffset, boolean skipped, String cause) {
    DamagedRange withOffsets(long newFrom, long newTo) {
        return new DamagedRange(segmentId, segment, newFrom, newTo, resumeOffset, skipped, cause);
    }

    DamagedRange asSkipped() {
        return new DamagedRange(segmentId, segment, from, to, resumeOffset, true, cause);
    }
}
