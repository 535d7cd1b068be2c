/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An event read from a stream, with its pointer and the reader's position. */
public final class Event<T> {
    private final @Nullable T value;
    private final EventPointer pointer;
    private final Supplier<Position> position;

    /**
     * Creates an event.
     *
     * @param value the deserialized value, or null if it was not fetched
     * @param position invoked on every call to {@link #position}
     */
    public Event(@Nullable T value, EventPointer pointer, Supplier<Position> position) {
        this.value = value;
        this.pointer = pointer;
        this.position = position;
    }

    /**
     * Returns the deserialized value.
     *
     * @throws IllegalStateException if the value was not fetched; see {@link #hasValue}
     */
    public T value() {
        T fetched = value;
        if (fetched == null) {
            throw new IllegalStateException(
                    "value of event " + pointer + " was not fetched; use EventReader.fetch to read it");
        }
        return fetched;
    }

    /** Returns false if the value was not fetched because it exceeds {@link ReaderOptions#maxValueBytes}. */
    public boolean hasValue() {
        return value != null;
    }

    /** Returns the event's permanent address, for use with {@link EventReader#fetch}. */
    public EventPointer pointer() {
        return pointer;
    }

    /**
     * Returns the position from which to resume after this event. It covers all events emitted up to and including this
     * one, across all segments. The position is computed on demand, on every call.
     */
    public Position position() {
        return position.get();
    }

    @Override
    public String toString() {
        return pointer + "=" + value;
    }
}
