/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.lang.reflect.Field;

/** Reads the private state of the Pravega client's writers. */
final class WriterInternals {
    private WriterInternals() {}

    static Object field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "cannot access writer field " + name + ", expected Pravega client 0.13.0", e);
        }
    }
}
