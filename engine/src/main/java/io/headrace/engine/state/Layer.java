/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A set of changes on top of a {@link StateBase}: puts, removals and dropped maps. Confined to the partition's event
 * loop until frozen; a frozen layer is immutable and may be read from any thread.
 */
public final class Layer {
    /** Tombstone for a removed key; compared by identity. */
    static final byte[] REMOVED = new byte[0];

    /** Heap overhead per row: two arrays and a tree node. */
    private static final int ROW_OVERHEAD_BYTES = 80;

    private final TreeMap<Long, TreeMap<byte[], byte[]>> maps = new TreeMap<>();
    private final TreeSet<Long> dropped = new TreeSet<>();
    private long bytes;

    /** Visits the changes of one layer. */
    public interface Visitor {
        /**
         * Visits a changed row.
         *
         * @param value the new value, or null if the key was removed
         */
        void row(long map, byte[] key, byte @Nullable [] value);
    }

    /** Visits all puts and removals, ordered by map and key. */
    @SuppressWarnings("ReferenceEquality")
    public void forEach(Visitor visitor) {
        maps.forEach(
                (map, rows) -> rows.forEach((key, value) -> visitor.row(map, key, value == REMOVED ? null : value)));
    }

    /** Returns the maps dropped in this layer. Their rows in older layers and in the base are hidden. */
    public SortedSet<Long> dropped() {
        return dropped;
    }

    public boolean isEmpty() {
        return maps.isEmpty() && dropped.isEmpty();
    }

    /** Returns the approximate heap usage, in bytes. */
    long bytes() {
        return bytes;
    }

    boolean hasDropped(long map) {
        return !dropped.isEmpty() && dropped.contains(map);
    }

    /** Returns this layer's rows for a map, or null if there are none. */
    @Nullable
    NavigableMap<byte[], byte[]> rows(long map) {
        return maps.get(map);
    }

    /** @param value the new value, or {@link #REMOVED} */
    void put(long map, byte[] key, byte[] value) {
        TreeMap<byte[], byte[]> rows = maps.get(map);
        if (rows == null) {
            rows = new TreeMap<>(Arrays::compareUnsigned);
            maps.put(map, rows);
        }
        byte[] before = rows.put(key, value);
        bytes += before == null ? ROW_OVERHEAD_BYTES + key.length + value.length : value.length - before.length;
    }

    void drop(long map) {
        TreeMap<byte[], byte[]> rows = maps.remove(map);
        if (rows != null) {
            for (Map.Entry<byte[], byte[]> row : rows.entrySet()) {
                bytes -= ROW_OVERHEAD_BYTES + row.getKey().length + row.getValue().length;
            }
        }
        dropped.add(map);
    }

    /** Adds the changes of a newer layer. */
    void add(Layer newer) {
        newer.dropped.forEach(this::drop);
        newer.maps.forEach((map, rows) -> rows.forEach((key, value) -> put(map, key, value)));
    }
}
