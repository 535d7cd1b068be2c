/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * The position of a walk along event headers. A read can end inside a header.
 *
 * @param offset the segment offset of an event
 * @param header the part of its header that has been read
 * @param headerBytes the size of that part
 */
public record EventCursor(long offset, long header, int headerBytes) {
    /** Stands for the last known event boundary at or before the end of the walk. */
    public static final EventCursor NEAR_END = at(-1);

    public static EventCursor at(long offset) {
        return new EventCursor(offset, 0, 0);
    }
}
