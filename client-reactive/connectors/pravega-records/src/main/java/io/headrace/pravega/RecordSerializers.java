/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.pravega;

import io.headrace.codecs.record.RecordTrailer;
import io.pravega.client.stream.Serializer;
import java.nio.ByteBuffer;
import java.time.Instant;

/**
 * Wraps a serializer for a stream with the format {@code records}. The Pravega client cannot check the format, so do not
 * write with these serializers to other streams. They are thread-safe if the wrapped serializer is.
 */
public final class RecordSerializers {
    private RecordSerializers() {}

    /**
     * Returns a serializer that reads and writes values with their key, timestamp and headers. Serializing throws
     * {@link IllegalArgumentException} if the metadata exceeds a limit.
     */
    public static <T> Serializer<PravegaRecord<T>> records(Serializer<T> values) {
        return new Serializer<>() {
            @Override
            public ByteBuffer serialize(PravegaRecord<T> record) {
                T value = record.value();
                Instant time = record.timestamp();
                ByteBuffer bytes = value == null
                        ? ByteBuffer.allocate(0)
                        : values.serialize(value).duplicate();
                byte[] trailer = new RecordTrailer(
                                value == null,
                                time == null ? System.currentTimeMillis() : time.toEpochMilli(),
                                record.key(),
                                record.headers().stream()
                                        .map(header -> new RecordTrailer.Header(header.name(), header.value()))
                                        .toList())
                        .encode();
                return ByteBuffer.allocate(bytes.remaining() + trailer.length)
                        .put(bytes)
                        .put(trailer)
                        .flip();
            }

            @Override
            public PravegaRecord<T> deserialize(ByteBuffer payload) {
                RecordTrailer.Decoded decoded = RecordTrailer.decode(payload);
                if (decoded == null) {
                    return PravegaRecord.of(values.deserialize(payload));
                }
                RecordTrailer trailer = decoded.trailer();
                return new PravegaRecord<>(
                        trailer.isTombstone() ? null : values.deserialize(copy(decoded.value())),
                        trailer.key(),
                        Instant.ofEpochMilli(trailer.timestampMillis()),
                        trailer.headers().stream()
                                .map(header -> new PravegaRecord.Header(header.name(), header.value()))
                                .toList());
            }
        };
    }

    /**
     * Returns a serializer for an application that needs only values. It writes records without a key or headers.
     * Deserializing a tombstone throws {@link IllegalStateException}, because the Pravega client uses a null event to
     * report that nothing was read.
     */
    public static <T> Serializer<T> values(Serializer<T> values) {
        Serializer<PravegaRecord<T>> records = records(values);
        return new Serializer<>() {
            @Override
            public ByteBuffer serialize(T value) {
                return records.serialize(PravegaRecord.of(value));
            }

            @Override
            public T deserialize(ByteBuffer payload) {
                T value = records.deserialize(payload).value();
                if (value == null) {
                    throw new IllegalStateException(
                            "the event is a tombstone; read the stream with RecordSerializers.records");
                }
                return value;
            }
        };
    }

    /** Copies a slice, because serializers for Pravega often read the whole backing array. */
    private static ByteBuffer copy(ByteBuffer slice) {
        return ByteBuffer.allocate(slice.remaining()).put(slice).flip();
    }
}
