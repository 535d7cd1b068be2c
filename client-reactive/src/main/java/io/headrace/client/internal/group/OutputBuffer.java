/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Serializer;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.write.RecordEncoder;
import io.headrace.codecs.wire.EventFrames;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The serialized results of one attempt to transform an event. Rejects a result that the output stream cannot store, so
 * that it fails this attempt instead of the commit, which would block the group. Not thread-safe.
 */
final class OutputBuffer {

    /** Counted for each record besides its contents, so that empty records are limited too. */
    private static final int RECORD_OVERHEAD_BYTES = 64;

    private final StreamFormat format;
    private final long maxBytes;
    private final List<StreamRecord<ByteBuffer>> records = new ArrayList<>();
    private long bytes;

    OutputBuffer(StreamFormat format, long maxBytes) {
        this.format = format;
        this.maxBytes = maxBytes;
    }

    <R> void add(StreamRecord<R> record, Serializer<R> serializer) {
        StreamRecord<ByteBuffer> serialized = record.map(value -> ByteBuffer.wrap(serializer.serialize(value)));
        long size = RecordEncoder.metadataBytes(serialized, format)
                + (serialized.isTombstone() ? 0L : serialized.value().remaining());
        if (size > EventFrames.MAX_EVENT) {
            throw new IllegalArgumentException("a result with its key and headers must be at most "
                    + EventFrames.MAX_EVENT + " bytes, got " + size);
        }
        records.add(serialized);
        bytes += RECORD_OVERHEAD_BYTES + size;
        if (bytes > maxBytes) {
            throw new IllegalStateException("the results of one event exceed " + maxBytes
                    + " bytes; emit less, or increase ConsumerOptions.maxPendingBytes");
        }
    }

    /** Acknowledges the event, with these results as its output. */
    void acknowledge(PendingDelivery<?> delivery) {
        delivery.ack(records, bytes);
    }
}
