/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A named value attached to a record. Names are case-sensitive and may repeat. Immutable. */
public final class Header {
    private final String name;
    private final byte @Nullable [] value;

    private Header(String name, byte @Nullable [] value) {
        this.name = Objects.requireNonNull(name, "name");
        this.value = value;
    }

    /** Creates a header whose value is the UTF-8 encoding of {@code text}. */
    public static Header of(String name, String text) {
        return new Header(name, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Creates a header with a copy of {@code value}. */
    public static Header of(String name, byte[] value) {
        return new Header(name, value.clone());
    }

    /** Creates a header whose value is null, which Kafka distinguishes from an empty value. */
    public static Header ofNull(String name) {
        return new Header(name, null);
    }

    public String name() {
        return name;
    }

    /** Returns a copy of the value, which is empty if the header {@link #isNull}. */
    public byte[] value() {
        return value == null ? new byte[0] : value.clone();
    }

    /** Returns the value decoded as UTF-8. Malformed input is decoded to replacement characters. */
    public String text() {
        return value == null ? "" : new String(value, StandardCharsets.UTF_8);
    }

    /** Returns the size of the value in bytes. */
    public int size() {
        return value == null ? 0 : value.length;
    }

    /** Returns whether the value is null; see {@link #ofNull}. */
    public boolean isNull() {
        return value == null;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Header header && name.equals(header.name) && Arrays.equals(value, header.value);
    }

    @Override
    public int hashCode() {
        return 31 * name.hashCode() + Arrays.hashCode(value);
    }

    @Override
    public String toString() {
        return value == null ? name : name + "=" + text();
    }
}
