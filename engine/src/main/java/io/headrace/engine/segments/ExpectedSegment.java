/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * The expected state of a segment according to stream metadata.
 *
 * @param creation the command that creates the segment
 * @param startOffset the stream's truncation offset in this segment, or 0 if none
 * @param minLength the highest offset referenced by the metadata; always an event boundary
 */
public record ExpectedSegment(SegmentCommand creation, Sealing sealing, long startOffset, long minLength) {

    /** Whether the segment must accept appends. */
    public enum Sealing {
        OPEN,
        SEALED,
        /** Either state is valid, because an in-progress workflow will seal the segment. */
        EITHER
    }

    /** Returns the qualified segment name. */
    public String name() {
        return creation.segment();
    }
}
