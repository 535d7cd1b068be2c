/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.codec.RecordCodec;
import io.headrace.engine.partition.LogRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Serializes rows for the log and for snapshots:
 *
 * <pre>
 * record   type = 1: put; 2: remove (only the key fields are significant)
 * body     u8 row type | row, encoded by {@link RecordCodec}
 * </pre>
 */
final class RowCodec {
    static final int PUT = 1;
    static final int REMOVE = 2;

    static final RecordCodec<Row> ROWS = new RecordCodec<>(Row.class);

    private RowCodec() {}

    /** Encodes a row as a log record. */
    static LogRecord record(int type, Row row) {
        ByteBuf body = Unpooled.buffer();
        write(body, row);
        return LogRecord.of(type, body);
    }

    static void write(ByteBuf out, Row row) {
        out.writeByte(ROWS.typeId(row));
        ROWS.write(out, row);
    }

    static Row read(ByteBuf in) {
        return ROWS.read(in.readUnsignedByte(), in);
    }
}
