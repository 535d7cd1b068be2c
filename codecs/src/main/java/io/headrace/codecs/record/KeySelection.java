/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.record;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The record keys or primary table keys that a filter passes, a request uses or a ticket covers. Keys are compared as bytes. Immutable. */
public final class KeySelection {
    /** The empty prefix. As a permission, it also covers the events that have no key. */
    public static final KeySelection ALL = new KeySelection(Kind.PREFIX, new byte[0]);

    /** No keys. Describes a request for metadata, or one whose keys are authorized once they have been parsed. */
    public static final KeySelection NONE = new KeySelection(Kind.NONE, new byte[0]);

    private enum Kind {
        NONE,
        KEY,
        PREFIX
    }

    private final Kind kind;
    private final byte[] bytes;

    private KeySelection(Kind kind, byte[] bytes) {
        this.kind = kind;
        this.bytes = bytes;
    }

    /** Selects the key that consists of the buffer's remaining bytes. */
    public static KeySelection key(ByteBuffer key) {
        return new KeySelection(Kind.KEY, copy(key));
    }

    /** Selects the keys that start with the buffer's remaining bytes. */
    public static KeySelection prefix(ByteBuffer prefix) {
        return new KeySelection(Kind.PREFIX, copy(prefix));
    }

    /** Returns the keys needed to append a record. One without a key requires access to the whole stream. */
    public static KeySelection toAppend(Optional<ByteBuffer> key) {
        return key.map(KeySelection::key).orElse(ALL);
    }

    private static byte[] copy(ByteBuffer buffer) {
        byte[] copy = new byte[buffer.remaining()];
        buffer.get(buffer.position(), copy);
        return copy;
    }

    /** Returns a read-only view of the key or prefix. */
    public ByteBuffer bytes() {
        return ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    }

    public boolean isPrefix() {
        return kind == Kind.PREFIX;
    }

    /** Returns whether a record has a selected key. One without a key never matches, not even the empty prefix. */
    public boolean matches(Optional<ByteBuffer> key) {
        if (key.isEmpty() || kind == Kind.NONE) {
            return false;
        }
        int difference = ByteBuffer.wrap(bytes).mismatch(key.get());
        return difference < 0 || (isPrefix() && difference == bytes.length);
    }

    /** Returns whether this selection has all keys of another. */
    public boolean contains(KeySelection other) {
        if (other.kind == Kind.NONE || equals(other)) {
            return true;
        }
        return kind == Kind.PREFIX
                && Arrays.equals(bytes, 0, bytes.length, other.bytes, 0, Math.min(bytes.length, other.bytes.length));
    }

    /** Like {@link #contains}, for the keys of a table, which pads them with zero bytes. */
    public boolean containsPadded(KeySelection other) {
        if (kind == Kind.NONE || other.kind != Kind.KEY) {
            return contains(other);
        }
        int length = kind == Kind.PREFIX ? bytes.length : Math.max(bytes.length, other.bytes.length);
        return Arrays.equals(Arrays.copyOf(bytes, length), Arrays.copyOf(other.bytes, length));
    }

    /** Returns the form that tickets store. */
    public String encode() {
        return kind + ":" + Base64.getEncoder().encodeToString(bytes);
    }

    /** Reverses {@link #encode}. */
    public static KeySelection decode(String text) {
        int colon = text.indexOf(':');
        return new KeySelection(
                Kind.valueOf(text.substring(0, colon)), Base64.getDecoder().decode(text.substring(colon + 1)));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeySelection keys && kind == keys.kind && Arrays.equals(bytes, keys.bytes);
    }

    @Override
    public int hashCode() {
        return 31 * kind.hashCode() + Arrays.hashCode(bytes);
    }
}
