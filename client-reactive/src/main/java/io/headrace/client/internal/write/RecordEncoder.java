/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.Header;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.record.RecordTrailer;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes the metadata of records. Methods throw {@link IllegalArgumentException} if it cannot be stored. */
public final class RecordEncoder {
    private RecordEncoder() {}

    /** Encodes a routing key and the current time. */
    static byte[] trailer(@Nullable String routingKey) {
        ByteBuffer key = routingKey == null ? null : ByteBuffer.wrap(routingKey.getBytes(StandardCharsets.UTF_8));
        return new RecordTrailer(false, System.currentTimeMillis(), key, List.of()).encode();
    }

    static byte[] trailer(StreamRecord<?> record) {
        List<RecordTrailer.Header> headers = new ArrayList<>();
        for (Header header : record.headers()) {
            headers.add(
                    new RecordTrailer.Header(header.name(), header.isNull() ? null : ByteBuffer.wrap(header.value())));
        }
        long millis = record.timestamp().map(Instant::toEpochMilli).orElseGet(System::currentTimeMillis);
        return new RecordTrailer(record.isTombstone(), millis, record.keyBytes().orElse(null), headers).encode();
    }

    /** Encodes records as consecutive events that fit into one append. */
    public static ByteBuf encodeBlock(List<StreamRecord<byte[]>> records, StreamFormat format) {
        ByteBuf block = Unpooled.buffer();
        for (StreamRecord<byte[]> record : records) {
            if (format == StreamFormat.VALUES) {
                checkBareValue(record);
            }
            byte[] value = record.isTombstone() ? new byte[0] : record.value();
            byte[] trailer = format == StreamFormat.RECORDS ? trailer(record) : new byte[0];
            long bytes = (long) block.readableBytes() + EventFrames.HEADER_BYTES + value.length + trailer.length;
            if (bytes > EventFrames.MAX_EVENT) {
                throw new IllegalArgumentException("a conditional write must be at most " + EventFrames.MAX_EVENT
                        + " bytes, got at least " + bytes);
            }
            EventFrames.write(block, value, trailer);
        }
        return block;
    }

    /** Returns the number of bytes that a stream of the given format stores besides the record's value. */
    public static int metadataBytes(StreamRecord<?> record, StreamFormat format) {
        if (format == StreamFormat.RECORDS) {
            return trailer(record).length;
        }
        checkBareValue(record);
        return 0;
    }

    /** Checks that a stream of values would drop no part of the record other than its key. */
    static void checkBareValue(StreamRecord<?> record) {
        if (!record.headers().isEmpty()) {
            throw unsupported("headers");
        } else if (record.timestamp().isPresent()) {
            throw unsupported("timestamps");
        } else if (record.isTombstone()) {
            throw unsupported("null values");
        }
    }

    private static IllegalArgumentException unsupported(String part) {
        return new IllegalArgumentException(
                "its format is values, which does not store " + part + "; use a stream with the format records");
    }
}
