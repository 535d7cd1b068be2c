/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.codecs.wire.WireFormatException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.function.Consumer;
import java.util.function.Function;

/** Adapts {@link ByteBuf}-based serializers to byte arrays. */
final class ByteArrayCodec {
    private ByteArrayCodec() {}

    static byte[] write(Consumer<ByteBuf> writer) {
        ByteBuf out = Unpooled.buffer();
        writer.accept(out);
        return ByteBufUtil.getBytes(out);
    }

    /**
     * Deserializes a byte array.
     *
     * @param typeName the type name to use in error messages
     * @throws IllegalArgumentException if the bytes are malformed
     */
    static <T> T read(String typeName, byte[] bytes, Function<ByteBuf, T> reader) {
        try {
            return reader.apply(Unpooled.wrappedBuffer(bytes));
        } catch (WireFormatException e) {
            throw new IllegalArgumentException("invalid serialized " + typeName + ": " + e.getMessage(), e);
        }
    }
}
