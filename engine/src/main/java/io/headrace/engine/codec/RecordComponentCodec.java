/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.codec;

import static java.util.stream.Collectors.joining;

import io.netty.buffer.ByteBuf;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a record's components in declaration order.
 *
 * <p>Reflection costs about 100 ns per record. Method handles would be two to three times faster, but creating them
 * would add about 140 ms to startup.
 */
final class RecordComponentCodec {

    /** @param since the format version that introduced the component */
    private record Component(String name, Method accessor, SerializedForm form, boolean isNullable, int since) {

        static Component of(RecordComponent component) {
            component.getAccessor().setAccessible(true);
            Since since = component.getAnnotation(Since.class);
            return new Component(
                    component.getName(),
                    component.getAccessor(),
                    SerializedForm.of(component.getAnnotatedType()),
                    component.getAnnotatedType().isAnnotationPresent(Nullable.class),
                    since == null ? 1 : since.value());
        }

        void write(ByteBuf out, Object record) throws ReflectiveOperationException {
            Object part = accessor.invoke(record);
            if (isNullable) {
                out.writeBoolean(part != null);
            }
            if (part != null) {
                form.write(out, part);
            } else if (!isNullable) {
                throw new IllegalArgumentException(name + " must not be null in " + record);
            }
        }

        @Nullable
        Object read(ByteBuf in, int version) {
            if (since > version) {
                return isNullable ? null : form.defaultValue();
            }
            return isNullable && !in.readBoolean() ? null : form.read(in, version);
        }

        String layout() {
            return (since == 1 ? "" : "@Since(" + since + ") ") + (isNullable ? "@Nullable " : "") + form.name() + " "
                    + name;
        }
    }

    private final Class<?> type;
    private final Component[] components;
    private final Constructor<?> constructor;

    RecordComponentCodec(Class<?> type) {
        this.type = type;
        this.components =
                Arrays.stream(type.getRecordComponents()).map(Component::of).toArray(Component[]::new);
        this.constructor = constructorOf(type);
    }

    private static Constructor<?> constructorOf(Class<?> type) {
        Class<?>[] types = Arrays.stream(type.getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new);
        try {
            Constructor<?> constructor = type.getDeclaredConstructor(types);
            constructor.setAccessible(true);
            return constructor;
        } catch (NoSuchMethodException e) {
            throw new IllegalArgumentException(type + " is not a record", e);
        }
    }

    /** @throws IllegalArgumentException if the record cannot be read from older format versions */
    SerializedForm form() {
        int latest = 1;
        for (Component component : components) {
            if (component.since < latest
                    || (component.since > 1 && !component.isNullable && component.form.defaultValue() == null)) {
                throw new IllegalArgumentException("component \"" + component.layout() + "\" of " + type
                        + " must be declared after all older components, and must be @Nullable if its type has no"
                        + " default value");
            }
            latest = component.since;
        }
        List<SerializedForm> forms =
                Arrays.stream(components).map(Component::form).toList();
        return new SerializedForm(
                SerializedForm.nameOf(type),
                "(" + Arrays.stream(components).map(Component::layout).collect(joining(", ")) + ")",
                forms,
                Math.max(latest, SerializedForm.maxVersion(forms)),
                null,
                this::write,
                this::read);
    }

    private void write(ByteBuf out, Object record) {
        try {
            for (Component component : components) {
                component.write(out, record);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot serialize " + record, e);
        }
    }

    private Object read(ByteBuf in, int version) {
        @Nullable Object[] parts = new @Nullable Object[components.length];
        for (int i = 0; i < parts.length; i++) {
            parts[i] = components[i].read(in, version);
        }
        try {
            return constructor.newInstance(parts);
        } catch (InvocationTargetException e) {
            throw SerializedForm.corrupt("invalid " + SerializedForm.nameOf(type) + " components "
                    + Arrays.toString(parts) + ": " + e.getCause());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot instantiate " + type, e);
        }
    }
}
