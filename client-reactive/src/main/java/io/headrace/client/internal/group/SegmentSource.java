/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Event;
import io.headrace.client.Position.SegmentPosition;
import java.util.function.Consumer;

/** Reads a member's segments on demand. Confined to the event loop. */
interface SegmentSource<T> {

    /**
     * Starts reading a segment.
     *
     * @param onFinished called, possibly immediately, once all events up to {@code endOffset} have been emitted
     */
    void open(String segment, SegmentPosition position, long endOffset, Runnable onFinished);

    /** Returns the offset of an open segment's next event, or {@link SegmentPosition#FINISHED}. */
    long offset(String segment);

    /** Suspends or resumes reading a segment. Must not be called while one of its events is being emitted. */
    void setPaused(String segment, boolean paused);

    /** Stops reading a segment, but retains its offset. */
    void stop(String segment);

    void close(String segment);

    /** Returns whether an event may be available. */
    boolean hasNext();

    /** Emits at most one event. */
    void emitNext(Consumer<Event<T>> emitter);
}
