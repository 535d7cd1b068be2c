/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.codec;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.LogRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Map;
import java.util.TreeMap;

/**
 * Serializes the records permitted by a sealed interface, in a format derived from their components. Numbers are
 * big-endian and fixed-width, so a row's serialized size approximates its heap usage:
 *
 * <pre>
 * value         u8 version | components in order
 * component     boolean u8 | int i32 | long i64 | double its 64 bits | UUID two i64 | enum u8, its ordinal
 *               String i32 length and UTF-8 bytes | record its components
 *               sealed interface u8 {@link TypeId} | components
 *               List, SortedSet i32 count | elements; SortedMap i32 count | per entry: key | value
 *               if it is {@code @Nullable}: u8 0 for null, else 1 | as above
 * </pre>
 *
 * <p><b>Compatibility.</b> A component may be appended to a record if it is annotated with {@link Since}, and constants
 * may be appended to an enum. Any other change would alter the meaning of existing data. Tests use {@link #layout} to
 * detect such changes.
 *
 * @param <T> the sealed interface
 */
public final class RecordCodec<T> {
    private final Class<T> type;
    private final PermittedTypes permitted;

    /**
     * Creates a codec for a sealed interface.
     *
     * @throws IllegalArgumentException if {@code type} is not sealed or a {@link TypeId} is duplicated
     */
    public RecordCodec(Class<T> type) {
        this.type = type;
        this.permitted = new PermittedTypes(type);
    }

    /**
     * Returns the value's {@link TypeId}. The ID is required to read the value, but {@link #write} does not include it.
     */
    public int typeId(T value) {
        return permitted.idOf(value);
    }

    public void write(ByteBuf out, T value) {
        SerializedForm form = permitted.formOf(value);
        out.writeByte(form.version());
        form.write(out, value);
    }

    /** Serializes the value into a log record whose type is {@link #typeId}. */
    public LogRecord record(T value) {
        ByteBuf body = Unpooled.buffer();
        write(body, value);
        return LogRecord.of(typeId(value), body);
    }

    /**
     * Reads one value, leaving any trailing bytes in {@code in}.
     *
     * @throws LogException if the data is corrupt or has a newer format version
     */
    public T read(int typeId, ByteBuf in) {
        SerializedForm form = permitted.form(typeId);
        try {
            int version = in.readUnsignedByte();
            if (version < 1 || version > form.version()) {
                String problem =
                        "unsupported " + form.name() + " version " + version + " (latest is " + form.version() + ")";
                throw version < 1 ? SerializedForm.corrupt(problem) : LogException.newerFormat(problem);
            }
            return type.cast(form.read(in, version));
        } catch (IndexOutOfBoundsException e) {
            throw new LogException(LogException.Kind.CORRUPT, form.name() + " is truncated", e);
        }
    }

    /**
     * Returns the schema that determines the serialized form: one line per type, listing its components or constants.
     */
    public String layout() {
        Map<String, String> types = new TreeMap<>();
        permitted.form().describe(types);
        StringBuilder lines = new StringBuilder();
        types.forEach(
                (name, parts) -> lines.append(name).append(": ").append(parts).append('\n'));
        return lines.toString();
    }
}
