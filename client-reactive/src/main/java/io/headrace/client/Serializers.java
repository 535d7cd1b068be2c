/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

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
}
