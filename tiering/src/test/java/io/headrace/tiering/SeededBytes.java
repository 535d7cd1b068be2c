/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.util.Arrays;

/** Generates test data that depends on the seed and offset, so that missing or misplaced ranges are detected. */
public final class SeededBytes {
    private SeededBytes() {}

    public static byte[] of(long seed, int length) {
        return of(seed, 0, length);
    }

    /** Returns {@code length} bytes of the sequence, starting at {@code offset}. */
    public static byte[] of(long seed, long offset, int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = byteAt(seed, offset + i);
        }
        return bytes;
    }

    private static byte byteAt(long seed, long offset) {
        long mixed = ((offset >>> 3) + seed * 0x9E3779B97F4A7C15L) * 0xBF58476D1CE4E5B9L;
        return (byte) ((mixed ^ (mixed >>> 29)) >>> (8 * (offset & 7)));
    }

    static byte[] concat(byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        byte[] all = new byte[length];
        int position = 0;
        for (byte[] part : parts) {
            System.arraycopy(part, 0, all, position, part.length);
            position += part.length;
        }
        return all;
    }

    /** Returns data that shrinks to less than a third. */
    public static byte[] compressible(long seed, int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = i % 64 < 8 ? byteAt(seed, i) : (byte) (i % 64);
        }
        return bytes;
    }
}
