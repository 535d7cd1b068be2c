/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** A table entry: a key with its value and version. */
public record TableEntry<K, V>(K key, V value, TableVersion version) {}
