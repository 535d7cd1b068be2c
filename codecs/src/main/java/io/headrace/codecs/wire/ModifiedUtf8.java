/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/**
 * Encodes strings like {@link java.io.DataOutput#writeUTF}, but without the length prefix. NUL takes two bytes, and a
 * supplementary character is written as two three-byte surrogates.
 */
public final class ModifiedUtf8 {
    /** Maximum encoded size of a string. */
    static final int MAX_BYTES = 0xFFFF;

    private ModifiedUtf8() {}

    /** Returns the encoded size of {@code text} in bytes. */
    public static long sizeOf(String text) {
        long size = 0;
        for (int i = 0; i < text.length(); i++) {
            size += sizeOf(text.charAt(i));
        }
        return size;
    }

    /** Returns the longest prefix of {@code text} that fits in {@link #MAX_BYTES}. */
    static String truncate(String text) {
        int size = 0;
        for (int i = 0; i < text.length(); i++) {
            size += sizeOf(text.charAt(i));
            if (size > MAX_BYTES) {
                return text.substring(0, i);
            }
        }
        return text;
    }

    /** Writes {@code text}, whose encoded size must be {@code size}. */
    public static void write(ByteBuf out, String text, int size) {
        if (size == text.length()) {
            out.writeCharSequence(text, StandardCharsets.US_ASCII);
            return;
        }
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (sizeOf(c)) {
                case 1 -> out.writeByte(c);
                case 2 -> {
                    out.writeByte(0xC0 | c >> 6);
                    out.writeByte(0x80 | (c & 0x3F));
                }
                default -> {
                    out.writeByte(0xE0 | c >> 12);
                    out.writeByte(0x80 | (c >> 6 & 0x3F));
                    out.writeByte(0x80 | (c & 0x3F));
                }
            }
        }
    }

    /**
     * Decodes {@code size} bytes; the caller must ensure that they are readable. Non-canonical encodings are rejected,
     * so that re-encoding a string yields the same size.
     */
    public static String read(ByteBuf in, int size) {
        byte[] bytes = new byte[size];
        in.readBytes(bytes);
        int ascii = 0;
        while (ascii < size && bytes[ascii] > 0) {
            ascii++;
        }
        return ascii == size ? new String(bytes, StandardCharsets.ISO_8859_1) : decode(bytes);
    }

    private static String decode(byte[] bytes) {
        char[] chars = new char[bytes.length];
        int count = 0;
        int index = 0;
        while (index < bytes.length) {
            int first = bytes[index] & 0xFF;
            char c;
            if (first < 0x80) {
                c = (char) first;
            } else if (first >> 5 == 0b110) {
                c = (char) ((first & 0x1F) << 6 | continuation(bytes, index + 1));
            } else if (first >> 4 == 0b1110) {
                c = (char)
                        ((first & 0x0F) << 12 | continuation(bytes, index + 1) << 6 | continuation(bytes, index + 2));
            } else {
                throw malformed(index);
            }
            int size = sizeOf(c);
            if (size != (first < 0x80 ? 1 : first < 0xE0 ? 2 : 3)) {
                throw malformed(index);
            }
            chars[count++] = c;
            index += size;
        }
        return new String(chars, 0, count);
    }

    private static int continuation(byte[] bytes, int index) {
        if (index >= bytes.length || (bytes[index] & 0xC0) != 0x80) {
            throw malformed(index);
        }
        return bytes[index] & 0x3F;
    }

    private static WireFormatException malformed(int index) {
        return new WireFormatException("malformed modified UTF-8 at byte " + index);
    }

    private static int sizeOf(char c) {
        if (c != 0 && c < 0x80) {
            return 1;
        }
        return c < 0x800 ? 2 : 3;
    }
}
