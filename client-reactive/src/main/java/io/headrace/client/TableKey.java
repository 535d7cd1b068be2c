/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A serialized table key. Both parts must have the lengths specified in the {@link TableConfiguration}.
 *
 * @param primary determines the partition; entries with the same primary key can be updated atomically
 * @param secondary distinguishes entries with the same primary key; empty if the table has no secondary keys
 */
public record TableKey(ByteBuffer primary, ByteBuffer secondary) {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0).asReadOnlyBuffer();

    public TableKey {
        primary = primary.asReadOnlyBuffer();
        secondary = secondary.asReadOnlyBuffer();
    }

    /** Creates a key without a secondary part. The array is not copied. */
    public static TableKey of(byte[] primary) {
        return new TableKey(ByteBuffer.wrap(primary), EMPTY);
    }

    /** Creates a key with a primary and a secondary part. The arrays are not copied. */
    public static TableKey of(byte[] primary, byte[] secondary) {
        return new TableKey(ByteBuffer.wrap(primary), ByteBuffer.wrap(secondary));
    }

    /** Creates a key from two strings, encoded as UTF-8. */
    public static TableKey of(String primary, String secondary) {
        return of(primary.getBytes(StandardCharsets.UTF_8), secondary.getBytes(StandardCharsets.UTF_8));
    }

    /** Creates a key without a secondary part from a string, encoded as UTF-8. */
    public static TableKey of(String primary) {
        return of(primary.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public ByteBuffer primary() {
        return primary.duplicate();
    }

    @Override
    public ByteBuffer secondary() {
        return secondary.duplicate();
    }
}
