/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.nio.ByteBuffer;

/**
 * Indicates that a {@link Serializer} threw an exception or returned null for an event. The reader has not advanced past
 * the event. The message identifies the event and never contains its data, although the message of the cause may.
 */
public final class DeserializationException extends HeadraceException {
    private static final long serialVersionUID = 1L;

    private final String segment;
    private final long offset;
    private final int length;
    private final byte[] bytes;

    /** @param bytes the serializer's input, from its position to its limit; copied without being consumed */
    public DeserializationException(EventPointer pointer, ByteBuffer bytes, Throwable cause) {
        super(
                "cannot deserialize event " + pointer + " (" + cause.getClass().getSimpleName()
                        + "); correct the serializer or skip the event",
                cause);
        this.segment = pointer.segment();
        this.offset = pointer.offset();
        this.length = pointer.length();
        this.bytes = new byte[bytes.remaining()];
        bytes.duplicate().get(this.bytes);
    }

    /** Returns the event's address. */
    public EventPointer pointer() {
        return new EventPointer(segment, offset, length);
    }

    /** Returns a new read-only view of the serialized value, without a record's key, timestamp and headers. */
    public ByteBuffer bytes() {
        return ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
