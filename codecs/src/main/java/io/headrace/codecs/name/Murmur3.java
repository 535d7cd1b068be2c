/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.name;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The 128-bit x64 variant of MurmurHash3. Both halves of the state are initialized with the seed, sign-extended to 64
 * bits.
 */
final class Murmur3 {
    private static final long C1 = 0x87c37b91114253d5L;
    private static final long C2 = 0x4cf5ad432745937fL;
    private static final int BLOCK_BYTES = 16;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private Murmur3() {}

    /** The two halves of a digest. In byte form, each half is little-endian. */
    record Digest(long first, long second) {}

    /** Hashes the UTF-16 code units of {@code text} in little-endian byte order. */
    static Digest hash(String text, long seed) {
        return hash(codeUnits(text), seed);
    }

    /** Returns the bytes that {@link #hash(String, long)} hashes. */
    static byte[] codeUnits(String text) {
        byte[] units = new byte[text.length() * 2];
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            units[2 * i] = (byte) c;
            units[2 * i + 1] = (byte) (c >>> 8);
        }
        return units;
    }

    static Digest hash(byte[] data, long seed) {
        long h1 = seed;
        long h2 = seed;
        int blocksEnd = data.length - data.length % BLOCK_BYTES;
        for (int i = 0; i < blocksEnd; i += BLOCK_BYTES) {
            h1 ^= mixFirst((long) LONGS.get(data, i));
            h1 = Long.rotateLeft(h1, 27) + h2;
            h1 = h1 * 5 + 0x52dce729;
            h2 ^= mixSecond((long) LONGS.get(data, i + 8));
            h2 = Long.rotateLeft(h2, 31) + h1;
            h2 = h2 * 5 + 0x38495ab5;
        }
        int remaining = data.length - blocksEnd;
        if (remaining > 8) {
            h2 ^= mixSecond(littleEndian(data, blocksEnd + 8, remaining - 8));
        }
        if (remaining > 0) {
            h1 ^= mixFirst(littleEndian(data, blocksEnd, Math.min(remaining, 8)));
        }
        h1 ^= data.length;
        h2 ^= data.length;
        h1 += h2;
        h2 += h1;
        h1 = avalanche(h1);
        h2 = avalanche(h2);
        h1 += h2;
        h2 += h1;
        return new Digest(h1, h2);
    }

    private static long mixFirst(long k) {
        return Long.rotateLeft(k * C1, 31) * C2;
    }

    private static long mixSecond(long k) {
        return Long.rotateLeft(k * C2, 33) * C1;
    }

    private static long avalanche(long h) {
        long x = (h ^ (h >>> 33)) * 0xff51afd7ed558ccdL;
        x = (x ^ (x >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return x ^ (x >>> 33);
    }

    private static long littleEndian(byte[] data, int from, int count) {
        long value = 0;
        for (int i = count - 1; i >= 0; i--) {
            value = value << 8 | (data[from + i] & 0xff);
        }
        return value;
    }
}
