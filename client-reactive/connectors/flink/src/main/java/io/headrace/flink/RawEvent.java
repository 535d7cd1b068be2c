/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A serialized event and its position, as passed to an {@link EventDeserializer} on the task thread. Only events in a stream with the format {@code records} can have a key, timestamp and headers.
 */
public interface RawEvent {

    /**
     * Returns the payload. The caller may retain and modify the array.
     *
     * @throws IllegalStateException if the event {@link #isTombstone}
     */
    byte[] value();

    /** Returns whether the event was written with a null value. */
    boolean isTombstone();

    /** Returns a copy of the key, or null if the event has none. */
    byte @Nullable [] key();

    /** Returns the time set by the writer in epoch milliseconds, or null if the event has none. */
    @Nullable
    Long timestamp();

    /** Returns a copy of the headers, in order. Names may repeat, and values may be null. */
    List<Map.Entry<String, byte @Nullable []>> headers();

    /** Returns the stream name as {@code scope/stream}. */
    String stream();

    /** Returns the segment ID: the creation epoch in the upper 32 bits and the segment number in the lower 32 bits. */
    long segment();

    /** Returns the event's start offset in its segment, in bytes. */
    long offset();

    /**
     * Returns the event pointer, a permanent reference to the event, in the binary format used by all clients. Each
     * call allocates a new array.
     */
    byte[] pointer();
}
