/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.format.PointerFormat;

/**
 * The permanent address of an event.
 *
 * @param segment the qualified segment name
 * @param offset the byte offset of the event in the segment
 * @param length the event size in bytes, including the 8-byte header
 */
public record EventPointer(String segment, long offset, int length) {

    /** Returns the Pravega-compatible text format, {@code segment:offset-length}. */
    @Override
    public String toString() {
        return segment + ':' + offset + '-' + length;
    }

    /**
     * Parses the format produced by {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is not a valid event pointer
     */
    public static EventPointer parse(String text) {
        return PointerFormat.parse(text);
    }

    /** Serializes this pointer in the Pravega-compatible binary format. */
    public byte[] toBytes() {
        return PointerFormat.toBytes(this);
    }

    /**
     * Deserializes a pointer written by {@link #toBytes} or by the Pravega client.
     *
     * @throws IllegalArgumentException if the bytes are not a valid event pointer
     */
    public static EventPointer fromBytes(byte[] bytes) {
        return PointerFormat.fromBytes(bytes);
    }
}
