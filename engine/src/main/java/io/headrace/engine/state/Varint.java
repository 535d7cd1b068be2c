/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import io.netty.buffer.ByteBuf;

/** Base-128 variable-length integer encoding, least significant group first. */
public final class Varint {
    private Varint() {}

    /** Writes an unsigned 64-bit value in 1 to 10 bytes. Values below 128 take one byte. */
    public static void write(ByteBuf out, long value) {
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            out.writeByte((int) (rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        out.writeByte((int) rest);
    }

    public static long read(ByteBuf in) {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte group = in.readByte();
            value |= (long) (group & 0x7F) << shift;
            if (group >= 0) {
                return value;
            }
        }
        throw new IllegalStateException("varint in snapshot exceeds 64 bits");
    }

    /** Writes a signed value using zigzag encoding, which keeps small absolute values short. */
    public static void writeSigned(ByteBuf out, long value) {
        write(out, (value << 1) ^ (value >> 63));
    }

    public static long readSigned(ByteBuf in) {
        long value = read(in);
        return (value >>> 1) ^ -(value & 1);
    }
}
