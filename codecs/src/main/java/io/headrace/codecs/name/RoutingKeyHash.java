/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.name;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * Client-side hash functions that map keys to the key space [0, 1) and attribute names to IDs. They are part of the
 * protocol: clients that hashed differently would break per-key ordering.
 */
public final class RoutingKeyHash {
    private static final long ROUTING_KEY_SEED = "EventRouter".hashCode();
    private static final long TABLE_KEY_SEED = "KeyValueTableRouter".hashCode();
    private static final long ATTRIBUTE_SEED = "SegmentAttribute".hashCode();

    private static final long ONE_AS_BITS = 0x3ff0000000000000L;

    private RoutingKeyHash() {}

    /** Returns the position of a routing key in [0, 1). */
    public static double position(String routingKey) {
        return toPosition(Murmur3.hash(routingKey, ROUTING_KEY_SEED).first());
    }

    /**
     * Returns the position of a binary routing key in [0, 1). A key in UTF-8 has the position of its text, so that all
     * clients agree. Any other key is read as ISO 8859-1, which keeps distinct bytes distinct.
     */
    public static double position(ByteBuffer routingKey) {
        CharBuffer text = CharBuffer.allocate(routingKey.remaining());
        boolean isUtf8 = !StandardCharsets.UTF_8
                .newDecoder()
                .decode(routingKey.duplicate(), text, true)
                .isError();
        return position((isUtf8 ? text.flip() : StandardCharsets.ISO_8859_1.decode(routingKey.duplicate())).toString());
    }

    /**
     * Returns the position of a table key in [0, 1). Pass only the primary key, so that all its secondary keys map to
     * the same position.
     */
    public static double tableKeyPosition(byte[] key) {
        return toPosition(Murmur3.hash(key, TABLE_KEY_SEED).first());
    }

    /** Returns the ID of the segment attribute with the given name. */
    public static UUID attributeId(String name) {
        Murmur3.Digest digest = Murmur3.hash(name, ATTRIBUTE_SEED);
        return new UUID(Long.reverseBytes(digest.first()), Long.reverseBytes(digest.second()));
    }

    /** Uses the upper 52 bits as the mantissa of a double in [1, 2), then subtracts 1. */
    private static double toPosition(long hash) {
        return Double.longBitsToDouble(ONE_AS_BITS | (hash >>> 12)) - 1.0;
    }
}
