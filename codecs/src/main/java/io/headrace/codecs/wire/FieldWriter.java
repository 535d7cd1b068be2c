/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.wire.TableRequest.IteratorArgs;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.codecs.wire.TableRequest.UpdateId;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives the fields of a payload in order. Encoding takes two passes: one computes the size and the other writes.
 * Source buffer indexes are not modified.
 */
abstract sealed class FieldWriter {

    abstract FieldWriter i8(int value);

    abstract FieldWriter i32(int value);

    abstract FieldWriter i64(long value);

    abstract FieldWriter zeros(int count);

    abstract FieldWriter utf(String value);

    /** Writes bytes without a length prefix. */
    abstract FieldWriter raw(ByteBuf value);

    /**
     * Writes the command's payload field, which implementations may share instead of copying. A command has at most one
     * such field.
     */
    FieldWriter rest(ByteBuf value) {
        return raw(value);
    }

    /** Like {@link #rest}, but with a length prefix. */
    final FieldWriter payload(ByteBuf value) {
        return i32(value.readableBytes()).rest(value);
    }

    /** Writes length-prefixed bytes. */
    final FieldWriter bytes(ByteBuf value) {
        return i32(value.readableBytes()).raw(value);
    }

    final FieldWriter bool(boolean value) {
        return i8(value ? 1 : 0);
    }

    final FieldWriter uuid(UUID value) {
        return i64(value.getMostSignificantBits()).i64(value.getLeastSignificantBits());
    }

    /** Writes free-form text, truncating it if it is too long. */
    final FieldWriter text(String value) {
        return utf(ModifiedUtf8.truncate(value));
    }

    final <T> FieldWriter list(List<T> values, BiConsumer<FieldWriter, T> element) {
        i32(values.size());
        for (T value : values) {
            element.accept(this, value);
        }
        return this;
    }

    final FieldWriter keys(List<TableKey> keys) {
        return list(keys, FieldWriter::key);
    }

    final FieldWriter entries(List<TableEntry> entries) {
        return list(entries, FieldWriter::entry);
    }

    private FieldWriter entry(TableEntry entry) {
        return key(entry.key()).i32(4 + entry.value().readableBytes()).bytes(entry.value());
    }

    private FieldWriter key(TableKey key) {
        int length = key.data().readableBytes();
        i32(4 + length + 8).bytes(key.data());
        return length > 0 ? i64(key.version()) : this;
    }

    final FieldWriter optionalUpdateId(@Nullable UpdateId id) {
        return id == null
                ? this
                : i64(AttributeLifetime.RESERVED_PREFIX).uuid(id.writer()).i64(id.sequence());
    }

    final FieldWriter iteratorArgs(IteratorArgs args) {
        return bytes(args.continuationToken())
                .i32(0) // obsolete prefix filter
                .bytes(args.fromKey())
                .bytes(args.toKey());
    }

    /** Computes the encoded size of the fields. */
    static final class SizeCalculator extends FieldWriter {
        private long size;
        private @Nullable ByteBuf payload;

        /**
         * Returns the frame size in bytes.
         *
         * @throws IllegalArgumentException if the size exceeds {@link FrameHeader#MAX_FRAME}
         */
        int frameSize() {
            if (size > FrameHeader.MAX_PAYLOAD) {
                throw new IllegalArgumentException(
                        "frame payload must be at most " + FrameHeader.MAX_PAYLOAD + " bytes, got " + size);
            }
            return FrameHeader.BYTES + (int) size;
        }

        /** Returns the buffer passed to {@link #rest}, or null if there is none. */
        @Nullable
        ByteBuf payload() {
            return payload;
        }

        @Override
        FieldWriter rest(ByteBuf value) {
            payload = value;
            return raw(value);
        }

        @Override
        FieldWriter i8(int value) {
            size += 1;
            return this;
        }

        @Override
        FieldWriter i32(int value) {
            size += 4;
            return this;
        }

        @Override
        FieldWriter i64(long value) {
            size += 8;
            return this;
        }

        @Override
        FieldWriter zeros(int count) {
            size += count;
            return this;
        }

        @Override
        FieldWriter utf(String value) {
            long length = ModifiedUtf8.sizeOf(value);
            if (length > ModifiedUtf8.MAX_BYTES) {
                throw new IllegalArgumentException(
                        "string must be at most " + ModifiedUtf8.MAX_BYTES + " encoded bytes, got " + length);
            }
            size += 2 + length;
            return this;
        }

        @Override
        FieldWriter raw(ByteBuf value) {
            size += value.readableBytes();
            return this;
        }
    }

    /** Writes the fields to a buffer with sufficient capacity. */
    static final class BufferWriter extends FieldWriter {
        private final ByteBuf out;
        private final boolean skipPayload;
        private int payloadIndex;

        /**
         * Creates a writer that appends to a buffer.
         *
         * @param skipPayload if true, {@link #rest} records the payload's position instead of copying it
         */
        BufferWriter(ByteBuf out, boolean skipPayload) {
            this.out = out;
            this.skipPayload = skipPayload;
        }

        /** Returns the buffer index at which the skipped payload must be inserted. */
        int payloadIndex() {
            return payloadIndex;
        }

        @Override
        FieldWriter i8(int value) {
            out.writeByte(value);
            return this;
        }

        @Override
        FieldWriter i32(int value) {
            out.writeInt(value);
            return this;
        }

        @Override
        FieldWriter i64(long value) {
            out.writeLong(value);
            return this;
        }

        @Override
        FieldWriter zeros(int count) {
            out.writeZero(count);
            return this;
        }

        @Override
        FieldWriter utf(String value) {
            int length = (int) ModifiedUtf8.sizeOf(value);
            out.writeShort(length);
            ModifiedUtf8.write(out, value, length);
            return this;
        }

        @Override
        FieldWriter raw(ByteBuf value) {
            out.writeBytes(value, value.readerIndex(), value.readableBytes());
            return this;
        }

        @Override
        FieldWriter rest(ByteBuf value) {
            if (skipPayload) {
                payloadIndex = out.writerIndex();
            } else {
                raw(value);
            }
            return this;
        }
    }
}
