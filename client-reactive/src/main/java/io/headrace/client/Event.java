/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.read.PositionLog;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An event read from a stream, with its pointer and the reader's position. Only events in a stream with the format
 * {@link StreamFormat#RECORDS} can have a key, timestamp and headers.
 */
public final class Event<T> {
    private static final StreamRecord<?> NO_METADATA = StreamRecord.tombstone();

    private final @Nullable T value;

    /** The key, timestamp and headers; null for a bare value and for an event that was not fetched. */
    private final @Nullable StreamRecord<?> metadata;

    private final EventPointer pointer;
    private final Supplier<Position> position;

    /**
     * Creates an event without a key, timestamp or headers.
     *
     * @param value the deserialized value, or null if it was not fetched
     * @param position invoked on every call to {@link #position}
     */
    public Event(@Nullable T value, EventPointer pointer, Supplier<Position> position) {
        this(value, null, pointer, position);
    }

    private Event(
            @Nullable T value, @Nullable StreamRecord<?> metadata, EventPointer pointer, Supplier<Position> position) {
        this.value = value;
        this.metadata = metadata;
        this.pointer = pointer;
        this.position = position;
    }

    /**
     * Creates an event with the contents of a record.
     *
     * @param position invoked on every call to {@link #position}
     */
    public static <T> Event<T> of(StreamRecord<T> record, EventPointer pointer, Supplier<Position> position) {
        return new Event<>(record.isTombstone() ? null : record.value(), record.withoutValue(), pointer, position);
    }

    /**
     * Returns the deserialized value.
     *
     * @throws IllegalStateException if the event has none; see {@link #hasValue}
     */
    public T value() {
        T fetched = value;
        if (fetched == null) {
            throw new IllegalStateException(
                    isTombstone()
                            ? "event " + pointer + " is a tombstone and has no value; check hasValue() first"
                            : "value of event " + pointer + " was not fetched; use EventReader.fetch to read it");
        }
        return fetched;
    }

    /**
     * Returns false if the event {@link #isTombstone}, or if it was not fetched because it exceeds
     * {@link ReaderOptions#maxValueBytes}. In the second case, its key, timestamp and headers are missing too; see
     * {@link EventReader#fetchRecord}.
     */
    public boolean hasValue() {
        return value != null;
    }

    /** Returns whether the event was written with a null value. An empty value is not a tombstone. */
    public boolean isTombstone() {
        return value == null && metadata != null;
    }

    /** Returns the key decoded as UTF-8. Malformed input is decoded to replacement characters. */
    public Optional<String> key() {
        return metadata().key();
    }

    /** Returns a new read-only view of the key, which can serve as a map key as long as its position is unchanged. */
    public Optional<ByteBuffer> keyBytes() {
        return metadata().keyBytes();
    }

    /** Returns the time set by the writer, with millisecond precision. Every record has one; a bare value does not. */
    public Optional<Instant> timestamp() {
        return metadata().timestamp();
    }

    /** Returns the headers in write order, as an unmodifiable list. */
    public List<Header> headers() {
        return metadata().headers();
    }

    /** Returns the last header with the given name. */
    public Optional<Header> header(String name) {
        return metadata().header(name);
    }

    /**
     * Returns this event with a converted value. The function is not called if the event has no value.
     *
     * @throws NullPointerException if the function returns null
     */
    public <R> Event<R> map(Function<? super T, ? extends R> mapper) {
        R mapped = value == null ? null : Objects.requireNonNull(mapper.apply(value), "the mapper returned null");
        return new Event<>(mapped, metadata, pointer, position);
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

    /** Returns the {@linkplain Position#history history} of {@link #position}. For an event from a reader, this computes no position. */
    public OptionalLong history() {
        return position instanceof PositionLog.Snapshot snapshot
                ? snapshot.history()
                : position().history();
    }

    StreamRecord<?> metadata() {
        return metadata == null ? NO_METADATA : metadata;
    }

    @Override
    public String toString() {
        return pointer + "=" + value;
    }
}
