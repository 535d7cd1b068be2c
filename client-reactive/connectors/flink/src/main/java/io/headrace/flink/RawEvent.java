/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

/**
 * A serialized event and its position, as passed to an {@link EventDeserializer} on the task thread. Routing keys and
 * timestamps are not stored with events.
 */
public interface RawEvent {

    /** Returns the payload. The caller may retain and modify the array. */
    byte[] value();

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
