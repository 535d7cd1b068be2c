/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** A conditional removal of one key, for use with {@link KeyValueTable#removeAll}. */
public record TableRemoval<K>(K key, TableCondition condition) {

    /** Creates an unconditional removal. */
    public TableRemoval(K key) {
        this(key, TableCondition.none());
    }
}
