/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.dispatch;

import java.util.HashMap;
import java.util.Map;

/**
 * Maps each direct or indirect subtype of a sealed interface to an entry.
 *
 * @param <T> the sealed interface
 * @param <V> the entry type
 */
public final class TypeTable<T, V> {
    private final Class<T> sealed;
    private final Map<Class<?>, V> entries = new HashMap<>();

    public TypeTable(Class<T> sealed) {
        this.sealed = sealed;
    }

    /**
     * Adds an entry.
     *
     * @throws IllegalStateException if the type already has an entry
     */
    public <S extends T> void put(Class<S> type, V entry) {
        if (entries.put(type, entry) != null) {
            throw new IllegalStateException("duplicate entry for " + type);
        }
    }

    public V get(T value) {
        V entry = entries.get(value.getClass());
        if (entry == null) {
            throw new IllegalArgumentException("no entry for " + value.getClass());
        }
        return entry;
    }

    /**
     * Checks that the table is complete.
     *
     * @throws IllegalStateException if a permitted type has no entry
     */
    public void check() {
        check(sealed);
    }

    private void check(Class<?> type) {
        for (Class<?> permitted : type.getPermittedSubclasses()) {
            if (permitted.isSealed()) {
                check(permitted);
            } else if (!entries.containsKey(permitted)) {
                throw new IllegalStateException("no entry for " + permitted);
            }
        }
    }
}
