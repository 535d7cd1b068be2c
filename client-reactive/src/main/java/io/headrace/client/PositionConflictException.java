/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** Indicates that a stream does not end at the position that a write expected. None of its events were stored. */
public final class PositionConflictException extends ConflictException {
    private static final long serialVersionUID = 1L;

    /** A stream cut is not serializable. */
    private final byte[] actual;

    public PositionConflictException(StreamCut actual) {
        super("stream " + actual.stream() + " does not end at the expected position; read its latest events and retry");
        this.actual = actual.toBytes();
    }

    /** Returns the end of the stream, as observed just after the conflict. */
    public StreamCut actual() {
        return StreamCut.fromBytes(actual);
    }
}
