/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * The state that stream metadata requires of one segment.
 *
 * @param creation creates the segment: a {@code Create}, {@code CreateMirrored} or {@code CreateTable} command
 * @param startOffset where the stream was truncated; 0 if not in this segment
 * @param minLength the highest offset that the metadata refers to, which is an event boundary
 */
public record ExpectedSegment(SegmentCommand creation, Sealing sealing, long startOffset, long minLength) {

    /** Whether the segment must accept appends. */
    public enum Sealing {
        OPEN,
        SEALED,
        /** A workflow in progress will seal it. */
        EITHER
    }

    /** The qualified name. */
    public String name() {
        return creation.segment();
    }
}
