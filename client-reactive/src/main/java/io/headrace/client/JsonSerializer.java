/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Serializes events as UTF-8 JSON. Requires Jackson on the application's class path. If an event cannot be converted,
 * the write or read fails with {@link IllegalArgumentException}. Thread-safe.
 */
public final class JsonSerializer<T> implements Serializer<T> {
    private final ObjectWriter writer;
    private final ObjectReader reader;

    private JsonSerializer(ObjectWriter writer, ObjectReader reader) {
        this.writer = writer;
        this.reader = reader;
    }

    /**
     * Creates a serializer for the given type. It differs from Jackson's default configuration as follows:
     *
     * <ul>
     *   <li>Unknown fields are ignored, so that writers can add fields before readers are upgraded.
     *   <li>Vert.x's {@code JsonObject}, {@code JsonArray} and {@code Buffer} are encoded as Vert.x encodes them.
     *   <li>Dates, times and durations are ISO 8601 strings. The {@code java.time} types require
     *       {@code jackson-datatype-jsr310} on the class path.
     * </ul>
     */
    public static <T> JsonSerializer<T> of(Class<T> type) {
        return of(type, DefaultJsonMapper.INSTANCE);
    }

    /** Creates a serializer for the given type, using {@code mapper}. */
    @SuppressWarnings("exports") // Jackson is optional, and a caller that has a mapper already requires it
    public static <T> JsonSerializer<T> of(Class<T> type, ObjectMapper mapper) {
        return new JsonSerializer<>(mapper.writerFor(type), mapper.readerFor(type));
    }

    @Override
    public byte[] serialize(T event) {
        try {
            return writer.writeValueAsBytes(event);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("cannot serialize event to JSON: " + e.getMessage(), e);
        }
    }

    @Override
    public T deserialize(ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        try {
            return reader.readValue(copy);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot deserialize event from JSON: " + e.getMessage(), e);
        }
    }
}
