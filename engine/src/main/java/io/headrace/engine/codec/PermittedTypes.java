/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.codec;

import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Indexes the direct and indirect subtypes of a sealed interface by {@link TypeId}. */
final class PermittedTypes {
    private static final int MAX_ID = 127;

    private final String name;
    private final Map<Integer, Class<?>> byId = new HashMap<>();
    private final Map<Class<?>, Integer> ids = new HashMap<>();

    PermittedTypes(Class<?> type) {
        if (!type.isSealed()) {
            throw new IllegalArgumentException("cannot serialize unsupported type " + type);
        }
        this.name = SerializedForm.nameOf(type);
        add(type);
    }

    private void add(Class<?> type) {
        for (Class<?> permitted : type.getPermittedSubclasses()) {
            TypeId id = permitted.getAnnotation(TypeId.class);
            if (permitted.isSealed()) {
                add(permitted);
            } else if (id != null) {
                if (id.value() < 1 || id.value() > MAX_ID || byId.put(id.value(), permitted) != null) {
                    throw new IllegalArgumentException(
                            permitted + " must have a unique @TypeId between 1 and " + MAX_ID + ", got " + id.value());
                }
                ids.put(permitted, id.value());
            }
        }
    }

    int idOf(Object value) {
        Integer id = ids.get(value.getClass());
        if (id == null) {
            throw new IllegalArgumentException("cannot serialize " + name + " without a @TypeId: " + value);
        }
        return id;
    }

    SerializedForm formOf(Object value) {
        return SerializedForm.of(value.getClass());
    }

    SerializedForm form(int id) {
        Class<?> type = byId.get(id);
        if (type == null) {
            throw LogException.newerFormat("unknown " + name + " type ID " + id);
        }
        return SerializedForm.of(type);
    }

    /** Returns the form for a component that can hold any of the permitted types. */
    SerializedForm form() {
        Map<Integer, String> names = new TreeMap<>();
        ids.forEach((type, id) -> names.put(id, SerializedForm.nameOf(type)));
        List<SerializedForm> forms =
                ids.keySet().stream().map(SerializedForm::of).toList();
        return new SerializedForm(
                name,
                names.toString(),
                forms,
                SerializedForm.maxVersion(forms),
                null,
                this::write,
                (in, version) -> form(in.readUnsignedByte()).read(in, version));
    }

    private void write(ByteBuf out, Object value) {
        out.writeByte(idOf(value));
        formOf(value).write(out, value);
    }
}
