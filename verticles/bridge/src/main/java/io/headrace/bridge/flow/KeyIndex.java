/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.codecs.record.KeySelection;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** Finds the subscribers of a key with one hash lookup, plus one for each distinct prefix length. Not thread-safe. */
public final class KeyIndex<T> {
    private final Map<ByteBuffer, Set<T>> byKey = new HashMap<>();
    private final NavigableMap<Integer, Map<ByteBuffer, Set<T>>> byPrefixLength = new TreeMap<>();

    public void add(KeySelection keys, T subscriber) {
        tableOf(keys)
                .computeIfAbsent(keys.bytes(), absent -> new LinkedHashSet<>())
                .add(subscriber);
    }

    public void remove(KeySelection keys, T subscriber) {
        tableOf(keys).computeIfPresent(keys.bytes(), (bytes, subscribers) -> {
            subscribers.remove(subscriber);
            return subscribers.isEmpty() ? null : subscribers;
        });
        byPrefixLength.remove(keys.bytes().remaining(), Map.of());
    }

    private Map<ByteBuffer, Set<T>> tableOf(KeySelection keys) {
        return keys.isPrefix()
                ? byPrefixLength.computeIfAbsent(keys.bytes().remaining(), length -> new HashMap<>())
                : byKey;
    }

    /** Returns a new list of the subscribers whose filters match a key. */
    public List<T> find(ByteBuffer key) {
        List<T> found = new ArrayList<>(byKey.getOrDefault(key, Set.of()));
        byPrefixLength
                .headMap(key.remaining(), true)
                .forEach((length, byPrefix) ->
                        found.addAll(byPrefix.getOrDefault(key.slice(key.position(), length), Set.of())));
        return found;
    }
}
