/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.record;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The metadata that follows a record's value. No method changes the position of a buffer.
 *
 * @param isTombstone whether the value is null, as opposed to empty
 * @param timestampMillis the record's time in epoch milliseconds
 */
public record RecordTrailer(
        boolean isTombstone, long timestampMillis, @Nullable ByteBuffer key, List<Header> headers) {
    /** The maximum encoded size of the flags, timestamp, key and headers. */
    public static final int MAX_METADATA_BYTES = 1 << 20;

    /** The maximum number of headers, which bounds the memory needed to decode a record. */
    public static final int MAX_HEADERS = 1024;

    /** The prefix of the header names that Headrace acts on. Writing one requires update permission on the stream. */
    public static final String RESERVED_PREFIX = "headrace.";

    /** The size of the length, checksum and magic number that follow the metadata. */
    public static final int FOOTER_BYTES = 3 * Integer.BYTES;

    private static final int MAX_NAME_BYTES = 0xffff;
    private static final int MAGIC = 0xf8485201;
    private static final int MIN_METADATA_BYTES = 1 + Long.BYTES;
    private static final int TOMBSTONE = 1;
    private static final int HAS_KEY = 2;
    private static final int NULL_LENGTH = -1;

    /** The size of the smallest trailer. */
    static final int MIN_BYTES = MIN_METADATA_BYTES + FOOTER_BYTES;

    /** A name and a value, which may be null. */
    public record Header(String name, @Nullable ByteBuffer value) {}

    /** A decoded record. Its buffers are slices of the payload. */
    public record Decoded(ByteBuffer value, RecordTrailer trailer) {}

    public RecordTrailer {
        headers = List.copyOf(headers);
    }

    /**
     * Returns the bytes to store after the value.
     *
     * @throws IllegalArgumentException if the key and headers exceed a limit
     */
    public byte[] encode() {
        checkLimit("number of headers", headers.size(), MAX_HEADERS);
        byte[][] names = new byte[headers.size()][];
        long size = MIN_METADATA_BYTES + (key == null ? 0 : sizeOf(key));
        for (int i = 0; i < names.length; i++) {
            names[i] = headers.get(i).name.getBytes(UTF_8);
            checkLimit("size of a header name in bytes", names[i].length, MAX_NAME_BYTES);
            size += Short.BYTES + names[i].length + sizeOf(headers.get(i).value);
        }
        checkLimit("size of the key and headers in bytes", size, MAX_METADATA_BYTES);
        int length = (int) size;
        ByteBuffer out = ByteBuffer.allocate(length + FOOTER_BYTES);
        out.put((byte) ((isTombstone ? TOMBSTONE : 0) | (key == null ? 0 : HAS_KEY)));
        out.putLong(timestampMillis);
        if (key != null) {
            writeField(out, key);
        }
        for (int i = 0; i < names.length; i++) {
            out.putShort((short) names[i].length).put(names[i]);
            writeField(out, headers.get(i).value);
        }
        out.putInt(length).putInt(checksum(out.slice(0, length))).putInt(MAGIC);
        return out.array();
    }

    /** Returns whether a payload ends like a record. This is much cheaper than {@link #decode}. */
    public static boolean hasMagic(ByteBuffer payload) {
        return payload.remaining() >= FOOTER_BYTES && payload.getInt(payload.limit() - Integer.BYTES) == MAGIC;
    }

    /**
     * Splits a big-endian payload into its value and metadata. Returns null unless it ends in a valid trailer: a
     * malformed trailer cannot be told from the end of a bare value.
     */
    public static @Nullable Decoded decode(ByteBuffer payload) {
        if (!hasMagic(payload)) {
            return null;
        }
        int footer = payload.limit() - FOOTER_BYTES;
        int length = payload.getInt(footer);
        if (length < MIN_METADATA_BYTES || length > MAX_METADATA_BYTES || length > footer - payload.position()) {
            return null;
        }
        int start = footer - length;
        if (checksum(payload.slice(start, length)) != payload.getInt(footer + Integer.BYTES)) {
            return null;
        }
        ByteBuffer value = payload.slice(payload.position(), start - payload.position());
        RecordTrailer trailer = readMetadata(payload.slice(start, length));
        return trailer == null || (trailer.isTombstone && value.hasRemaining()) ? null : new Decoded(value, trailer);
    }

    /** Returns the metadata size that the footer before index {@code end} states, or -1 if no valid footer is there. */
    public static int metadataLength(ByteBuf bytes, int end) {
        int length = bytes.getInt(end - FOOTER_BYTES);
        return isFooter(length, bytes.getInt(end - Integer.BYTES)) ? length : -1;
    }

    static boolean isFooter(int length, int magic) {
        return magic == MAGIC && length >= MIN_METADATA_BYTES && length <= MAX_METADATA_BYTES;
    }

    /**
     * Returns whether the metadata between two indexes has a {@linkplain #RESERVED_PREFIX reserved} header. Allocates
     * nothing. It can also return true for metadata that {@link #decode} would reject.
     */
    public static boolean hasReservedHeader(ByteBuf bytes, int from, int to) {
        long index = from + (long) MIN_METADATA_BYTES;
        if ((bytes.getByte(from) & HAS_KEY) != 0) {
            index = skipField(bytes, index, to);
        }
        while (index + Short.BYTES + RESERVED_PREFIX.length() <= to) {
            int nameBytes = bytes.getUnsignedShort((int) index);
            index += Short.BYTES;
            if (nameBytes >= RESERVED_PREFIX.length() && startsWithReservedPrefix(bytes, (int) index)) {
                return true;
            }
            index = skipField(bytes, index + nameBytes, to);
        }
        return false;
    }

    private static long skipField(ByteBuf bytes, long index, int to) {
        return index + Integer.BYTES > to ? to : index + Integer.BYTES + Math.max(0, bytes.getInt((int) index));
    }

    private static boolean startsWithReservedPrefix(ByteBuf bytes, int index) {
        for (int i = 0; i < RESERVED_PREFIX.length(); i++) {
            if (bytes.getByte(index + i) != RESERVED_PREFIX.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private static @Nullable RecordTrailer readMetadata(ByteBuffer in) {
        int flags = in.get();
        long timestamp = in.getLong();
        if ((flags & ~(TOMBSTONE | HAS_KEY)) != 0) {
            return null;
        }
        ByteBuffer key = null;
        if ((flags & HAS_KEY) != 0) {
            key = in.remaining() < Integer.BYTES ? null : take(in, in.getInt());
            if (key == null) {
                return null;
            }
        }
        List<Header> headers = new ArrayList<>();
        while (in.hasRemaining()) {
            Header header = headers.size() < MAX_HEADERS ? readHeader(in) : null;
            if (header == null) {
                return null;
            }
            headers.add(header);
        }
        return new RecordTrailer((flags & TOMBSTONE) != 0, timestamp, key, headers);
    }

    private static @Nullable Header readHeader(ByteBuffer in) {
        ByteBuffer name = in.remaining() < Short.BYTES ? null : take(in, Short.toUnsignedInt(in.getShort()));
        if (name == null || in.remaining() < Integer.BYTES) {
            return null;
        }
        int length = in.getInt();
        ByteBuffer value = take(in, length);
        return value == null && length != NULL_LENGTH
                ? null
                : new Header(UTF_8.decode(name).toString(), value);
    }

    /** Consumes {@code length} bytes, or returns null if the length is out of range. */
    private static @Nullable ByteBuffer take(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            return null;
        }
        ByteBuffer bytes = in.slice(in.position(), length);
        in.position(in.position() + length);
        return bytes;
    }

    private static long sizeOf(@Nullable ByteBuffer field) {
        return Integer.BYTES + (field == null ? 0L : field.remaining());
    }

    private static void writeField(ByteBuffer out, @Nullable ByteBuffer field) {
        if (field == null) {
            out.putInt(NULL_LENGTH);
        } else {
            out.putInt(field.remaining()).put(field.duplicate());
        }
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    private static void checkLimit(String subject, long actual, int max) {
        if (actual > max) {
            throw new IllegalArgumentException(
                    "the " + subject + " must be at most " + max + ", got " + actual + "; move data to the value");
        }
    }
}
