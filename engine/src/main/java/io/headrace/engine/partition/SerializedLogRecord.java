/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.netty.buffer.ByteBuf;

/** A record with an already serialized body; see {@link LogRecord#of}. */
record SerializedLogRecord(int type, ByteBuf body) implements LogRecord {
    @Override
    public int size() {
        return body.readableBytes();
    }

    @Override
    public void write(ByteBuf out) {
        out.writeBytes(body, body.readerIndex(), body.readableBytes());
    }
}
