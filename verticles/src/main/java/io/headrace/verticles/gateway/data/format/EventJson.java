/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data.format;

import io.headrace.client.Event;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** Encodes events as JSON, in a {@code text} field if they are valid UTF-8 and in {@code base64} otherwise. */
public final class EventJson {
    public static final String TEXT = "text";
    public static final String BASE64 = "base64";
    public static final String POSITION = "position";

    private EventJson() {}

    public static JsonObject of(Event<byte[]> event) {
        return put(new JsonObject(), event.value()).put(POSITION, ReadPositionFormat.format(event.position()));
    }

    public static JsonObject put(JsonObject json, byte[] bytes) {
        String text = decodeUtf8(bytes);
        return text == null ? json.put(BASE64, Base64.getEncoder().encodeToString(bytes)) : json.put(TEXT, text);
    }

    /** Encodes text as UTF-8, or returns null if it contains an unpaired surrogate. */
    public static byte @Nullable [] encodeUtf8(String text) {
        try {
            ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
            byte[] bytes = new byte[encoded.remaining()];
            encoded.get(bytes);
            return bytes;
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    /** Decodes bytes as UTF-8, or returns null if they are not valid UTF-8. */
    public static @Nullable String decodeUtf8(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            return null;
        }
    }
}
