/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.EncodeException;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Built-in serializers. */
public final class Serializers {
    private Serializers() {}

    /**
     * Returns a serializer that encodes strings as UTF-8 without a length prefix. Malformed input is decoded to
     * replacement characters.
     */
    public static Serializer<String> utf8() {
        return new Serializer<>() {
            @Override
            public byte[] serialize(String event) {
                return event.getBytes(StandardCharsets.UTF_8);
            }

            @Override
            public String deserialize(ByteBuffer bytes) {
                return StandardCharsets.UTF_8.decode(bytes).toString();
            }
        };
    }

    /** Returns a serializer that copies byte arrays unchanged. */
    public static Serializer<byte[]> bytes() {
        return new Serializer<>() {
            @Override
            public byte[] serialize(byte[] event) {
                return event.clone();
            }

            @Override
            public byte[] deserialize(ByteBuffer bytes) {
                byte[] event = new byte[bytes.remaining()];
                bytes.get(event);
                return event;
            }
        };
    }

    /** Returns a serializer that copies Vert.x buffers unchanged. */
    public static Serializer<Buffer> buffer() {
        return new Serializer<>() {
            @Override
            public byte[] serialize(Buffer event) {
                return event.getBytes();
            }

            @Override
            public Buffer deserialize(ByteBuffer bytes) {
                return Buffer.buffer(bytes().deserialize(bytes));
            }
        };
    }

    /**
     * Returns a serializer that encodes Vert.x JSON objects as UTF-8 JSON. An event that cannot be encoded, or that is
     * not a JSON object, causes an {@link IllegalArgumentException}.
     */
    public static Serializer<JsonObject> jsonObject() {
        Serializer<Buffer> buffers = buffer();
        return new Serializer<>() {
            @Override
            public byte[] serialize(JsonObject event) {
                try {
                    return event.toBuffer().getBytes();
                } catch (EncodeException e) {
                    throw new IllegalArgumentException("cannot serialize event to JSON: " + e.getMessage(), e);
                }
            }

            @Override
            public JsonObject deserialize(ByteBuffer bytes) {
                try {
                    return new JsonObject(buffers.deserialize(bytes));
                } catch (DecodeException e) {
                    throw new IllegalArgumentException(
                            "cannot deserialize event as a JSON object: " + e.getMessage(), e);
                }
            }
        };
    }
}
