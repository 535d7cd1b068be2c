/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import io.headrace.client.Event;
import java.util.List;

/**
 * An item emitted by a {@link SegmentReader}: a batch of events, or a notification that a segment is finished or
 * truncated.
 */
public sealed interface SegmentEvent<T> {

    /** Returns the qualified segment name. */
    String segment();

    /**
     * The next batch of events from a segment.
     *
     * @param events the events in order; never empty
     */
    record Read<T>(String segment, List<Event<T>> events) implements SegmentEvent<T> {
        public Read {
            events = List.copyOf(events);
        }
    }

    /**
     * Signals that all events have been emitted and the segment has been removed from the reader.
     *
     * @param offset the byte offset at which reading stopped: the segment length or the end of the range, whichever is
     *     smaller
     */
    record Finished<T>(String segment, long offset) implements SegmentEvent<T> {}

    /**
     * Signals that the next events were truncated and the segment has been removed from the reader. Add the segment
     * again to read the remaining data.
     *
     * @param startOffset the offset of the first retained byte, or -1 if the segment was deleted
     */
    record Truncated<T>(String segment, long startOffset) implements SegmentEvent<T> {}
}
