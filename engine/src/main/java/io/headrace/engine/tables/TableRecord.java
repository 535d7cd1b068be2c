/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import io.headrace.engine.partition.Frame;
import io.headrace.engine.partition.LogRecord;
import io.netty.buffer.ByteBuf;
import java.util.List;

/**
 * Log records for tables. Each body starts with {@code u8 version | i64 segment id | i64 time in milliseconds since the
 * Unix epoch}, followed by the fields documented on each type. Numbers are big-endian. The type IDs and header are
 * shared with the other records of a {@code segments} partition. A record includes the previous version of each changed
 * key, so that it can be applied without reading the table.
 *
 * <p>An entry's version is its position. A put advances the position by {@value Table#ENTRY_OVERHEAD} bytes plus the
 * key and value lengths, and a removal by the same overhead plus the key length. A record may start after a gap.
 */
public sealed interface TableRecord extends LogRecord {
    int PUT = 21;
    int PUT_PART = 22;
    int REMOVE = 23;

    int VERSION = 1;
    int HEADER_BYTES = 1 + Long.BYTES + Long.BYTES;

    /** Size of a {@link Put} or {@link Remove} up to its first key, in bytes. */
    int LIST_BYTES = HEADER_BYTES + Long.BYTES + Integer.BYTES;

    /** Returns the ID of the table segment. */
    long segment();

    long time();

    /** Writes the fields that follow the header. */
    void writeFields(ByteBuf out);

    @Override
    default void write(ByteBuf out) {
        out.writeByte(VERSION).writeLong(segment()).writeLong(time());
        writeFields(out);
    }

    private static void writeBytes(ByteBuf bytes, ByteBuf out) {
        out.writeBytes(bytes, bytes.readerIndex(), bytes.readableBytes());
    }

    /**
     * Stores entries. Layout: {@code i64 first position | i32 count}, then per entry {@code i64 previous version or -1
     * | u16 key length | i32 value length | key | value}. Any preceding {@link PutPart} records hold the start of the
     * first value, whose length here covers only the remainder.
     */
    record Put(long segment, long time, long position, List<Stored> entries) implements TableRecord {
        static final int MAX_ENTRY_BYTES = Frame.MAX_RECORD_BYTES - LIST_BYTES;

        /** A stored entry. {@code previous} is the key's previous version, or {@link TableKey#ABSENT}. */
        public record Stored(long previous, ByteBuf key, ByteBuf value) {
            int size() {
                return 14 + key.readableBytes() + value.readableBytes();
            }
        }

        @Override
        public int type() {
            return PUT;
        }

        @Override
        public int size() {
            return LIST_BYTES + entries.stream().mapToInt(Stored::size).sum();
        }

        @Override
        public void writeFields(ByteBuf out) {
            out.writeLong(position).writeInt(entries.size());
            for (Stored entry : entries) {
                out.writeLong(entry.previous);
                out.writeShort(entry.key.readableBytes());
                out.writeInt(entry.value.readableBytes());
                writeBytes(entry.key, out);
                writeBytes(entry.value, out);
            }
        }
    }

    /** The leading part of a value that is too large for one record. The value bytes fill the rest of the record. */
    record PutPart(long segment, long time, ByteBuf bytes) implements TableRecord {
        @Override
        public int type() {
            return PUT_PART;
        }

        @Override
        public int size() {
            return HEADER_BYTES + bytes.readableBytes();
        }

        @Override
        public void writeFields(ByteBuf out) {
            writeBytes(bytes, out);
        }
    }

    /**
     * Removes existing keys. Layout: {@code i64 first position | i32 count}, then per key
     * {@code i64 previous version | u16 key length | key}.
     */
    record Remove(long segment, long time, long position, List<Removed> keys) implements TableRecord {
        static final int MAX_KEY_BYTES = Frame.MAX_RECORD_BYTES - LIST_BYTES;

        /** A removed key and its previous version. */
        public record Removed(long previous, ByteBuf key) {
            int size() {
                return 10 + key.readableBytes();
            }
        }

        @Override
        public int type() {
            return REMOVE;
        }

        @Override
        public int size() {
            return LIST_BYTES + keys.stream().mapToInt(Removed::size).sum();
        }

        @Override
        public void writeFields(ByteBuf out) {
            out.writeLong(position).writeInt(keys.size());
            for (Removed removed : keys) {
                out.writeLong(removed.previous);
                out.writeShort(removed.key.readableBytes());
                writeBytes(removed.key, out);
            }
        }
    }
}
