/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.calls.CallStamp.Progress;
import io.headrace.engine.codec.RecordCodec;
import io.headrace.engine.codec.TypeId;
import io.headrace.engine.partition.LogRecord;
import io.headrace.engine.partition.Turn;
import io.netty.buffer.ByteBuf;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The metadata records of a {@code segments} partition, encoded by {@link RecordCodec}. Client data is logged as
 * {@link DataRecord}s. Times are milliseconds since the Unix epoch.
 */
sealed interface SegmentRecord
        permits SegmentRecord.Create,
                SegmentRecord.CreateTable,
                SegmentRecord.Seal,
                SegmentRecord.Truncate,
                SegmentRecord.Delete,
                SegmentRecord.Merge,
                SegmentRecord.SetAttribute,
                SegmentRecord.SetPolicy,
                SegmentRecord.SetMirror,
                SegmentRecord.SetCombination,
                SegmentRecord.Skip,
                SegmentRecord.CallerProgress,
                TierRecord {
    RecordCodec<SegmentRecord> CODEC = new RecordCodec<>(SegmentRecord.class);

    /** Returns the ID of the affected segment (the target of a {@link Merge}), or 0 if there is none. */
    default long segment() {
        return 0;
    }

    /** Logs and applies this record. */
    default void logTo(Turn<SegmentCommand, SegmentReply> turn) {
        turn.log(CODEC.record(this));
    }

    /** Creates a segment. See {@link SegmentCommand.Create} for the scale type, target rate and rollover size. */
    @TypeId(1)
    record Create(
            long segment,
            long time,
            boolean isTransient,
            int scaleType,
            int targetRate,
            long rolloverBytes,
            String name)
            implements SegmentRecord {
        static final int MAX_NAME_BYTES = 0xFFFF;
    }

    /** Creates a table segment. */
    @TypeId(20)
    record CreateTable(long segment, long time, int keyLength, long rolloverBytes, String name)
            implements SegmentRecord {}

    /** Seals a segment against further appends. */
    @TypeId(4)
    record Seal(long segment, long time) implements SegmentRecord {}

    /** Drops the data before an offset. */
    @TypeId(5)
    record Truncate(long segment, long time, long offset) implements SegmentRecord {}

    /** Deletes a segment. */
    @TypeId(6)
    record Delete(long segment, long time) implements SegmentRecord {}

    /** Appends the source segment's data to the target and removes the source. */
    @TypeId(7)
    record Merge(long segment, long time, long source) implements SegmentRecord {}

    /**
     * Sets an attribute, or removes it if the value is {@link SegmentCommand#NO_VALUE}.
     *
     * <p>Each table update logs two of these, so it writes and reads the format of {@link #CODEC} without reflection.
     */
    @TypeId(SetAttribute.TYPE)
    record SetAttribute(long segment, long time, long idHigh, long idLow, long value)
            implements SegmentRecord, LogRecord {
        static final int TYPE = 8;
        private static final int VERSION = 1;
        private static final int BYTES = 1 + 5 * Long.BYTES;

        /** Leaves any unexpected body to the codec, which reports the problem. */
        static SegmentRecord read(ByteBuf in) {
            if (in.readableBytes() != BYTES || in.getByte(in.readerIndex()) != VERSION) {
                return CODEC.read(TYPE, in);
            }
            in.skipBytes(1);
            return new SetAttribute(in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readLong());
        }

        @Override
        public int type() {
            return TYPE;
        }

        @Override
        public int size() {
            return BYTES;
        }

        @Override
        public void write(ByteBuf out) {
            out.writeByte(VERSION).writeLong(segment).writeLong(time);
            out.writeLong(idHigh).writeLong(idLow).writeLong(value);
        }

        @Override
        public void logTo(Turn<SegmentCommand, SegmentReply> turn) {
            turn.log(this);
        }
    }

    /** Updates the scaling policy. */
    @TypeId(9)
    record SetPolicy(long segment, long time, int scaleType, int targetRate) implements SegmentRecord {}

    /** Restricts writes to a mirror, or lifts the restriction if {@code mirror} is null. */
    @TypeId(11)
    record SetMirror(long segment, @Nullable UUID mirror) implements SegmentRecord {}

    /** See {@link SegmentCommand.CreateCombined}. */
    @TypeId(13)
    record SetCombination(long segment, @Nullable String copyTarget) implements SegmentRecord {}

    /** Drops all data and advances both the start offset and the length to an offset beyond the previous end. */
    @TypeId(12)
    record Skip(long segment, long time, long offset) implements SegmentRecord {}

    /** Records the progress of a workflow's calls to a slot. See {@link io.headrace.engine.calls.CallOrder}. */
    @TypeId(10)
    record CallerProgress(int slot, int caller, long owner, Progress progress) implements SegmentRecord {}
}
