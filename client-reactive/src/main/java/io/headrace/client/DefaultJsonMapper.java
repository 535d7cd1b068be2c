/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.Module;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The Jackson configuration of {@link JsonSerializer#of(Class)}. */
final class DefaultJsonMapper {
    static final ObjectMapper INSTANCE = new ObjectMapper()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
            .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
            .registerModule(vertxTypes())
            .registerModules(javaTimeIfPresent());

    private DefaultJsonMapper() {}

    /** Vert.x's own module also changes the Base64 alphabet of byte arrays, which would make stored events unreadable. */
    @SuppressWarnings("unchecked") // the keys of a JSON object are strings
    private static Module vertxTypes() {
        SimpleModule module = new SimpleModule("headrace-vertx");
        add(module, JsonObject.class, (parser, context) -> new JsonObject(context.readValue(parser, Map.class)));
        add(module, JsonArray.class, (parser, context) -> new JsonArray(context.readValue(parser, List.class)));
        add(
                module,
                Buffer.class,
                (parser, context) -> Buffer.buffer(parser.getBinaryValue(Base64Variants.MODIFIED_FOR_URL)));
        return module;
    }

    private static <T> void add(SimpleModule module, Class<T> type, Decoder<T> decoder) {
        module.addSerializer(type, new com.fasterxml.jackson.databind.JsonSerializer<>() {
            @Override
            public void serialize(T value, JsonGenerator generator, SerializerProvider provider) throws IOException {
                generator.writeRawValue(Json.encode(value));
            }
        });
        module.addDeserializer(type, new JsonDeserializer<>() {
            @Override
            public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
                return decoder.decode(parser, context);
            }
        });
    }

    /** Without the module, Jackson rejects {@code java.time} values with a message that names the missing dependency. */
    private static List<Module> javaTimeIfPresent() {
        try {
            return List.of(new JavaTimeModule());
        } catch (NoClassDefFoundError e) {
            return List.of();
        }
    }

    private interface Decoder<T> {
        T decode(JsonParser parser, DeserializationContext context) throws IOException;
    }
}
