/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** A conditional update of one key, for use with {@link KeyValueTable#putAll}. */
public record TablePut<K, V>(K key, V value, TableCondition condition) {

    /** Creates an unconditional update. */
    public TablePut(K key, V value) {
        this(key, value, TableCondition.none());
    }
}
