/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.codecs.name.SegmentName;
import java.util.Optional;
import java.util.UUID;

/**
 * Distinguishes a stream or key-value table from deleted ones of the same name. It never changes while the stream or
 * table exists. A mirror's copy has the same segment numbers as its source, but its own ID.
 *
 * @param id the unique ID; empty if the server is Pravega
 * @param firstSegmentNumber the lowest segment number. A recreated stream continues the numbering of the deleted one.
 */
public record StreamIdentity(Optional<UUID> id, int firstSegmentNumber) {
    /**
     * Returns whether a segment belongs to a deleted stream of the same name. This classifies any position, stream cut or
     * event pointer, including those of the Pravega client.
     *
     * @param segmentId the segment ID, as in {@link StreamSegment#id} and {@link StreamCut#offsets}
     */
    public boolean isFormerSegment(long segmentId) {
        return SegmentName.numberOf(segmentId) < firstSegmentNumber;
    }
}
