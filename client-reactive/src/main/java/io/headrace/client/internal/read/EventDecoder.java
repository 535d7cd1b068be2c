/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.DeserializationException;
import io.headrace.client.EventPointer;
import io.headrace.client.Header;
import io.headrace.client.Serializer;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.LoopResources;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.RecordTrailer;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Converts stored payloads to values and records. A payload that does not end like a record is a bare value in any
 * stream, so readers look up the format only when they meet one that does.
 */
public final class EventDecoder {
    private static final int MAX_UNPACKED_HEADERS = 8;

    private EventDecoder() {}

    /** Fetches the format of the stream that a segment belongs to. */
    static Future<StreamFormat> formatOf(LoopResources resources, String segment) {
        return SegmentName.parse(segment)
                .map(name -> resources.streams().format(new StreamName(name.scope(), name.stream())))
                .orElseGet(() -> Future.succeededFuture(StreamFormat.VALUES));
    }

    /** Deserializes all of {@code bytes}, or throws {@link DeserializationException}. */
    public static <T> T value(Serializer<T> serializer, EventPointer pointer, ByteBuffer bytes) {
        int position = bytes.position();
        int limit = bytes.limit();
        try {
            return Objects.requireNonNull(serializer.deserialize(bytes), "the serializer returned null");
        } catch (Exception | StackOverflowError | LinkageError e) {
            throw new DeserializationException(pointer, bytes.limit(limit).position(position), e);
        }
    }

    /** Decodes an event of a stream of records. Copies the key and headers, which often outlive the fetched data. */
    static <T> StreamRecord<T> record(Serializer<T> serializer, EventPointer pointer, ByteBuffer payload) {
        RecordTrailer.Decoded decoded = RecordTrailer.decode(payload);
        if (decoded == null) {
            return StreamRecord.of(value(serializer, pointer, payload));
        }
        RecordTrailer trailer = decoded.trailer();
        StreamRecord<T> record = trailer.isTombstone()
                ? StreamRecord.tombstone()
                : StreamRecord.of(value(serializer, pointer, decoded.value()));
        ByteBuffer key = trailer.key();
        if (key != null) {
            record = record.withKey(toArray(key));
        }
        if (!trailer.headers().isEmpty()) {
            List<Header> headers = new ArrayList<>();
            for (RecordTrailer.Header header : trailer.headers()) {
                ByteBuffer value = header.value();
                headers.add(value == null ? Header.ofNull(header.name()) : Header.of(header.name(), toArray(value)));
            }
            record = record.withHeaders(headers.size() > MAX_UNPACKED_HEADERS ? new PackedHeaders(headers) : headers);
        }
        return record.withTimestamp(Instant.ofEpochMilli(trailer.timestampMillis()));
    }

    private static byte[] toArray(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(buffer.position(), bytes);
        return bytes;
    }
}
