/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.wire.TableRequest.IteratorArgs;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.codecs.wire.TableRequest.UpdateId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of a payload sequentially. Lengths and counts are validated against the remaining bytes before
 * memory is allocated. An {@code optional} field may be missing at the end of the payload.
 */
final class FieldReader {
    /**
     * Maximum list size. A decoded element can be several times larger than its encoding; this limit keeps the decoded
     * list within the size of a frame. Clients send at most 256 elements at a time.
     */
    static final int MAX_ELEMENTS = 1 << 17;

    private static final int MIN_KEY_BYTES = 8;
    private static final int MIN_VALUE_BYTES = 8;
    private static final int UPDATE_ID_BYTES = 32;

    private final ByteBuf in;

    FieldReader(ByteBuf in) {
        this.in = in;
    }

    int remaining() {
        return in.readableBytes();
    }

    byte i8() {
        checkReadable(1);
        return in.readByte();
    }

    int i32() {
        checkReadable(4);
        return in.readInt();
    }

    long i64() {
        checkReadable(8);
        return in.readLong();
    }

    boolean bool() {
        return i8() != 0;
    }

    UUID uuid() {
        checkReadable(16);
        return new UUID(in.readLong(), in.readLong());
    }

    String utf() {
        checkReadable(2);
        int size = in.readUnsignedShort();
        checkReadable(size);
        return size == 0 ? "" : ModifiedUtf8.read(in, size);
    }

    /** Reads length-prefixed bytes as a slice. */
    ByteBuf bytes() {
        return slice(i32());
    }

    /** Reads all remaining bytes as a slice. */
    ByteBuf rest() {
        return slice(remaining());
    }

    /** Reads an event, including its header, as a slice. */
    ByteBuf event() {
        checkReadable(EventFrames.HEADER_BYTES);
        int type = in.getInt(in.readerIndex());
        if (type != EventFrames.TYPE) {
            throw new WireFormatException("event type must be 0, got " + type);
        }
        int length = in.getInt(in.readerIndex() + 4);
        if (length < 0 || length > remaining() - EventFrames.HEADER_BYTES) {
            throw tooShort(length);
        }
        return slice(EventFrames.HEADER_BYTES + length);
    }

    long optionalI64(long defaultValue) {
        return remaining() >= 8 ? in.readLong() : defaultValue;
    }

    int optionalI32(int defaultValue) {
        return remaining() >= 4 ? in.readInt() : defaultValue;
    }

    boolean optionalBool() {
        return remaining() > 0 && bool();
    }

    String optionalUtf() {
        return remaining() > 0 ? utf() : "";
    }

    /** Like {@link #optionalI64}, but returns the default only if no bytes remain. */
    long i64IfPresent(long defaultValue) {
        return remaining() > 0 ? i64() : defaultValue;
    }

    /** Returns null if the remaining bytes are anything else. */
    @Nullable
    UpdateId optionalUpdateId() {
        return remaining() >= UPDATE_ID_BYTES && i64() == AttributeLifetime.RESERVED_PREFIX
                ? new UpdateId(uuid(), i64())
                : null;
    }

    /**
     * Reads a count-prefixed list.
     *
     * @param minBytes the minimum encoded size of an element; must be positive
     */
    <T> List<T> list(int minBytes, Function<FieldReader, T> element) {
        int count = i32();
        if (count < 0 || count > remaining() / minBytes || count > MAX_ELEMENTS) {
            throw new WireFormatException(
                    "invalid list size: " + count + " elements with " + remaining() + " bytes remaining");
        }
        List<T> list = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            list.add(element.apply(this));
        }
        return list;
    }

    List<TableKey> keys() {
        return list(MIN_KEY_BYTES, FieldReader::key);
    }

    List<TableEntry> entries() {
        return list(MIN_KEY_BYTES + MIN_VALUE_BYTES, in -> new TableEntry(in.key(), in.value()));
    }

    /** Reads a table key. An empty key has no version. */
    private TableKey key() {
        i32(); // redundant: implied by the key length
        int length = i32();
        if (length == 0) {
            return new TableKey(Unpooled.EMPTY_BUFFER, TableKey.NO_VERSION);
        }
        return new TableKey(slice(length), i64());
    }

    private ByteBuf value() {
        i32(); // redundant: implied by the value length
        return bytes();
    }

    /** Reads iterator arguments. Missing fields default to empty buffers. */
    IteratorArgs iteratorArgs() {
        ByteBuf token = optionalBytes();
        optionalBytes(); // obsolete prefix filter
        return new IteratorArgs(token, optionalBytes(), optionalBytes());
    }

    private ByteBuf optionalBytes() {
        return remaining() >= 4 ? bytes() : Unpooled.EMPTY_BUFFER;
    }

    private ByteBuf slice(int length) {
        checkReadable(length);
        return length == 0 ? Unpooled.EMPTY_BUFFER : in.readSlice(length);
    }

    private void checkReadable(int bytes) {
        if (bytes < 0 || bytes > remaining()) {
            throw tooShort(bytes);
        }
    }

    private WireFormatException tooShort(int bytes) {
        return new WireFormatException("cannot read a field of " + bytes + " bytes, " + remaining() + " remaining");
    }
}
