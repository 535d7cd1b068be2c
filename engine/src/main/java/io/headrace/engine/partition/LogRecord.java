/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.netty.buffer.ByteBuf;

/**
 * A logged change to a partition's state. A record contains all inputs that cannot be derived from the preceding state
 * (time, random IDs, assigned offsets), so that replay is deterministic.
 */
public interface LogRecord {

    /** Returns the record type, 1 to 127. Types are unique within a state machine and are never reused. */
    int type();

    /** Returns the exact number of bytes written by {@link #write}, at most {@link Frame#MAX_RECORD_BYTES}. */
    int size();

    void write(ByteBuf out);

    /** Creates a record from an already serialized body. */
    static LogRecord of(int type, ByteBuf body) {
        return new SerializedLogRecord(type, body);
    }
}
