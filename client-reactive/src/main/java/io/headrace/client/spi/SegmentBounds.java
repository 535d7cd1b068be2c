/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import java.util.Optional;

/**
 * The retained byte range of a segment.
 *
 * @param start the offset of the first retained byte
 * @param end the segment length at the time of the query; final if the segment is sealed
 */
public record SegmentBounds(long start, long end, boolean isSealed) {
    /**
     * Returns the bounds of a segment whose length is unknown.
     *
     * @param start the offset of the first retained byte, or a negative value if the segment was deleted
     */
    public static Optional<SegmentBounds> retainedFrom(long start) {
        return start < 0 ? Optional.empty() : Optional.of(new SegmentBounds(start, Long.MAX_VALUE, false));
    }
}
