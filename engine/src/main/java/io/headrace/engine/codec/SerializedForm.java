/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.codec;

import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The serialized form of one type, as specified in {@link RecordCodec}.
 *
 * @param layout the components or constants; empty for types that cannot change
 * @param parts the forms of the nested types
 * @param version the highest version of any component, including nested ones
 * @param defaultValue the default value for data written before the component was added; null if the type has no default
 */
record SerializedForm(
        String name,
        String layout,
        List<SerializedForm> parts,
        int version,
        @Nullable Object defaultValue,
        BiConsumer<ByteBuf, Object> writer,
        Reader reader) {

    interface Reader {
        /** Reads a value. The format version determines which components are present. */
        Object read(ByteBuf in, int version);
    }

    private static final SerializedForm INT = scalar("int", 0, (out, v) -> out.writeInt((Integer) v), ByteBuf::readInt);
    private static final SerializedForm LONG =
            scalar("long", 0L, (out, v) -> out.writeLong((Long) v), ByteBuf::readLong);
    private static final Map<Class<?>, SerializedForm> SCALARS = Map.of(
            int.class,
            INT,
            Integer.class,
            INT,
            long.class,
            LONG,
            Long.class,
            LONG,
            boolean.class,
            scalar("boolean", false, (out, v) -> out.writeBoolean((Boolean) v), ByteBuf::readBoolean),
            double.class,
            scalar("double", 0.0, (out, v) -> out.writeDouble((Double) v), ByteBuf::readDouble),
            String.class,
            scalar("String", "", SerializedForm::writeString, SerializedForm::readString),
            UUID.class,
            scalar("UUID", null, SerializedForm::writeId, in -> new UUID(in.readLong(), in.readLong())));

    /** Forms of records, enums and sealed interfaces, computed lazily to keep startup fast. */
    private static final ClassValue<SerializedForm> CLASSES = new ClassValue<>() {
        @Override
        protected SerializedForm computeValue(Class<?> type) {
            if (type.isRecord()) {
                return new RecordComponentCodec(type).form();
            }
            return type.isEnum() ? constants(type) : new PermittedTypes(type).form();
        }
    };

    static SerializedForm of(Class<?> type) {
        SerializedForm scalar = SCALARS.get(type);
        return scalar == null ? CLASSES.get(type) : scalar;
    }

    static SerializedForm of(AnnotatedType type) {
        if (!(type instanceof AnnotatedParameterizedType generic)) {
            return of((Class<?>) type.getType());
        }
        List<SerializedForm> parts = Arrays.stream(generic.getAnnotatedActualTypeArguments())
                .map(SerializedForm::of)
                .toList();
        String collection = type.getType().getTypeName();
        if (collection.startsWith(List.class.getName())) {
            return collection("List", parts.get(0), List::copyOf);
        } else if (collection.startsWith(SortedSet.class.getName())) {
            return collection("SortedSet", parts.get(0), all -> Collections.unmodifiableSortedSet(new TreeSet<>(all)));
        } else if (collection.startsWith(SortedMap.class.getName())) {
            return map(parts.get(0), parts.get(1));
        }
        throw new IllegalArgumentException("cannot serialize unsupported type " + type);
    }

    void write(ByteBuf out, Object value) {
        writer.accept(out, value);
    }

    Object read(ByteBuf in, int bytesVersion) {
        return reader.read(in, bytesVersion);
    }

    /** Adds the layouts of this type and all nested types to {@code types}, keyed by type name. */
    void describe(Map<String, String> types) {
        if (!layout.isEmpty()) {
            types.put(name, layout);
        }
        parts.forEach(part -> part.describe(types));
    }

    /** Returns the type name, including enclosing types but not the package. */
    static String nameOf(Class<?> type) {
        return type.getName().substring(type.getPackageName().length() + 1).replace('$', '.');
    }

    static int maxVersion(List<SerializedForm> parts) {
        return parts.stream().mapToInt(SerializedForm::version).max().orElse(1);
    }

    static LogException corrupt(String message) {
        return new LogException(LogException.Kind.CORRUPT, message);
    }

    private static SerializedForm scalar(
            String name,
            @Nullable Object defaultValue,
            BiConsumer<ByteBuf, Object> writer,
            Function<ByteBuf, Object> reader) {
        return new SerializedForm(name, "", List.of(), 1, defaultValue, writer, (in, version) -> reader.apply(in));
    }

    @SuppressWarnings("EnumOrdinal") // ordinals are part of the format; RecordCodec.layout() lists the constants
    private static SerializedForm constants(Class<?> type) {
        Object[] constants = type.getEnumConstants();
        return new SerializedForm(
                nameOf(type),
                Arrays.toString(constants),
                List.of(),
                1,
                null,
                (out, value) -> out.writeByte(((Enum<?>) value).ordinal()),
                (in, version) -> {
                    int ordinal = in.readUnsignedByte();
                    if (ordinal >= constants.length) {
                        throw LogException.newerFormat("unknown " + nameOf(type) + " ordinal " + ordinal);
                    }
                    return constants[ordinal];
                });
    }

    private static SerializedForm collection(
            String kind, SerializedForm element, Function<List<Object>, Collection<Object>> factory) {
        return new SerializedForm(
                kind + "<" + element.name + ">",
                "",
                List.of(element),
                element.version,
                factory.apply(List.of()),
                (out, value) -> {
                    Collection<?> elements = (Collection<?>) value;
                    out.writeInt(elements.size());
                    elements.forEach(each -> element.write(out, each));
                },
                (in, version) -> {
                    List<Object> elements = new ArrayList<>();
                    for (int left = readCount(in); left > 0; left--) {
                        elements.add(element.read(in, version));
                    }
                    return factory.apply(elements);
                });
    }

    private static SerializedForm map(SerializedForm key, SerializedForm value) {
        return new SerializedForm(
                "SortedMap<" + key.name + ", " + value.name + ">",
                "",
                List.of(key, value),
                Math.max(key.version, value.version),
                Collections.emptySortedMap(),
                (out, map) -> {
                    out.writeInt(((Map<?, ?>) map).size());
                    ((Map<?, ?>) map).forEach((k, v) -> {
                        key.write(out, k);
                        value.write(out, v);
                    });
                },
                (in, version) -> {
                    SortedMap<Object, Object> map = new TreeMap<>();
                    for (int left = readCount(in); left > 0; left--) {
                        map.put(key.read(in, version), value.read(in, version));
                    }
                    return Collections.unmodifiableSortedMap(map);
                });
    }

    /**
     * Reads an element or byte count. Every element takes at least one byte, so checking against the remaining bytes
     * prevents corrupt input from causing a large allocation.
     */
    private static int readCount(ByteBuf in) {
        int count = in.readInt();
        if (count < 0 || count > in.readableBytes()) {
            throw corrupt("invalid count " + count + ", remaining bytes: " + in.readableBytes());
        }
        return count;
    }

    private static void writeString(ByteBuf out, Object value) {
        int bytes = ByteBufUtil.utf8Bytes((String) value);
        out.writeInt(bytes);
        ByteBufUtil.reserveAndWriteUtf8(out, (String) value, bytes);
    }

    private static String readString(ByteBuf in) {
        return in.readCharSequence(readCount(in), StandardCharsets.UTF_8).toString();
    }

    private static void writeId(ByteBuf out, Object value) {
        UUID id = (UUID) value;
        out.writeLong(id.getMostSignificantBits()).writeLong(id.getLeastSignificantBits());
    }
}
