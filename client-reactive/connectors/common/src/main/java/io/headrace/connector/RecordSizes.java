/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.Header;
import io.headrace.client.StreamRecord;
import java.nio.ByteBuffer;

/** Measures records, so that a connector blocks before it reaches its writer's in-flight limit. */
public final class RecordSizes {
    /** The writer's memory overhead per header, in bytes. */
    private static final int HEADER_OVERHEAD = 64;

    private RecordSizes() {}

    /** Returns the size of the value in bytes. */
    public static int valueBytes(StreamRecord<byte[]> record) {
        return record.isTombstone() ? 0 : record.value().length;
    }

    /** Returns the memory that the value, key and headers occupy in a writer, in bytes. */
    public static long heldBytes(StreamRecord<byte[]> record) {
        long bytes = (long) valueBytes(record)
                + record.keyBytes().map(ByteBuffer::remaining).orElse(0);
        for (Header header : record.headers()) {
            bytes += HEADER_OVERHEAD + header.name().length() + header.size();
        }
        return bytes;
    }
}
