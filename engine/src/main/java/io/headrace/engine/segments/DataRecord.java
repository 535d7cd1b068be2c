/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Frame;
import io.headrace.engine.partition.LogRecord;
import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Records that carry appended data. They make up most of a {@code segments} partition's log.
 *
 * <p>Durable format: each body starts with {@code u8 version | i64 segment ID}, followed by the fields documented on
 * each type. Numbers are big-endian, and times are milliseconds since the Unix epoch. A layout change requires a new
 * version, and old versions must remain readable. Type IDs are shared with {@link SegmentRecord} and
 * {@link io.headrace.engine.tables.TableRecord} and are never reused.
 */
sealed interface DataRecord extends LogRecord {
    int APPEND = 2;
    int APPEND_PART = 3;
    int INLINE = 60;

    int VERSION = 1;
    int HEADER_BYTES = 1 + Long.BYTES;

    long segment();

    /** Writes the fields after the header. */
    void writePayload(ByteBuf out);

    @Override
    default void write(ByteBuf out) {
        out.writeByte(VERSION).writeLong(segment());
        writePayload(out);
    }

    /** Reads and validates the version in the header. */
    static void readVersion(int type, ByteBuf body) {
        int version = body.readUnsignedByte();
        if (version != VERSION) {
            throw LogException.newerFormat(
                    "record of type " + type + " has unsupported version " + version + ", expected " + VERSION);
        }
    }

    /**
     * Appends data, or the last part of a split append, and sets the writer's event number: {@code i64 time | i64, i64
     * writer ID | i64 event number | i32 event count | data to the end of the record}.
     */
    record Append(
            long segment, long time, long writerHigh, long writerLow, long eventNumber, int eventCount, ByteBuf data)
            implements DataRecord {
        private static final int FIXED_BYTES = HEADER_BYTES + 36;
        static final int MAX_DATA = Frame.MAX_RECORD_BYTES - FIXED_BYTES;

        @Override
        public int type() {
            return APPEND;
        }

        @Override
        public int size() {
            return FIXED_BYTES + data.readableBytes();
        }

        @Override
        public void writePayload(ByteBuf out) {
            out.writeLong(time).writeLong(writerHigh).writeLong(writerLow);
            out.writeLong(eventNumber).writeInt(eventCount);
            out.writeBytes(data, data.readerIndex(), data.readableBytes());
        }

        /**
         * Decodes the record whose data is the given extent of a frame. Returns null for an {@link AppendPart}, which
         * always has more data than fits in this record.
         */
        static @Nullable Append ofExtent(ByteBuf frame, int position, int length) {
            int fieldBytes = FIXED_BYTES - 1;
            return length > MAX_DATA ? null : read(frame.slice(position - fieldBytes, fieldBytes + length));
        }

        /** Decodes a record without copying: its data is {@code in}, positioned at the first data byte. */
        static Append read(ByteBuf in) {
            return new Append(
                    in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readInt(), in);
        }
    }

    /**
     * One part of a split append, completed by a later record in the same batch: {@code data to the end of the record}.
     */
    record AppendPart(long segment, ByteBuf data) implements DataRecord {
        static final int MAX_DATA = Frame.MAX_RECORD_BYTES - HEADER_BYTES;

        @Override
        public int type() {
            return APPEND_PART;
        }

        @Override
        public int size() {
            return HEADER_BYTES + data.readableBytes();
        }

        @Override
        public void writePayload(ByteBuf out) {
            out.writeBytes(data, data.readerIndex(), data.readableBytes());
        }

        /** Decodes a record without copying: its data is {@code in}, positioned at the first data byte. */
        static AppendPart read(ByteBuf in) {
            return new AppendPart(in.readLong(), in);
        }
    }

    /**
     * Replaces consecutive log extents or inline pieces with one row of their untruncated bytes: {@code i64 segment offset
     * | data to the end of the record}. See {@link InlineDataStore}.
     */
    record Inline(long segment, long offset, ByteBuf data) implements DataRecord {
        @Override
        public int type() {
            return INLINE;
        }

        @Override
        public int size() {
            return HEADER_BYTES + Long.BYTES + data.readableBytes();
        }

        @Override
        public void writePayload(ByteBuf out) {
            out.writeLong(offset).writeBytes(data, data.readerIndex(), data.readableBytes());
        }

        static Inline read(ByteBuf in) {
            return new Inline(in.readLong(), in.readLong(), in);
        }
    }
}
