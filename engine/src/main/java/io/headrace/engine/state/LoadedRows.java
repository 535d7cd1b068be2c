/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Rows loaded from a {@link StateBase} for a deferred command. They become stale when another layer is written to the
 * base.
 */
public final class LoadedRows {
    /** A load stops once it exceeds this many bytes, which covers the largest possible reply. */
    public static final long MAX_LOAD_BYTES = 17 << 20;

    /** Maximum number of rows in the first range loaded for a scan. */
    public static final int MAX_RANGE_ROWS = 1024;

    /** Maximum number of times the row limit is doubled for subsequent ranges. */
    private static final int MAX_DOUBLINGS = 4;

    /** A loaded range ends once it reaches this many bytes. */
    public static final int MAX_RANGE_BYTES = 2 << 20;

    /** A loaded value, or the requested prefix of it. */
    static final class LoadedValue {
        private final byte @Nullable [] head;
        private final int length;

        private LoadedValue(byte @Nullable [] head, int length) {
            this.head = head;
            this.length = length;
        }

        /** Returns the loaded bytes, or null if the key is absent. */
        byte @Nullable [] head() {
            return head;
        }
    }

    /** A range of consecutive rows loaded for a scan. */
    static final class LoadedRange {
        private final RowRead.Range read;
        private final ArrayList<StoredRow> rows;
        private final byte @Nullable [] next;

        private LoadedRange(RowRead.Range read, List<StoredRow> rows, byte @Nullable [] next) {
            this.read = read;
            this.rows = new ArrayList<>(rows);
            this.next = next;
        }

        long map() {
            return read.map();
        }

        List<StoredRow> rows() {
            return rows;
        }

        /** Returns the key at which the scan resumes in the base, or null if the map ends with this range. */
        byte @Nullable [] next() {
            return next;
        }
    }

    private final Map<Long, Map<byte[], LoadedValue>> keys = new TreeMap<>();
    private final Map<Long, Map<byte[], LoadedRange>> parts = new TreeMap<>();
    private final long generation;
    private int count;

    LoadedRows(long generation) {
        this.generation = generation;
    }

    /** Adds a key's value or value prefix; null means that the key is absent. */
    public void add(RowRead.Key read, byte @Nullable [] head) {
        of(read.map(), keys).put(read.key(), new LoadedValue(head, read.length()));
        count++;
    }

    /**
     * Adds a range loaded for a scan.
     *
     * @param rows the rows in ascending key order; may be empty only if {@code complete} is true
     * @param complete whether the map ends with these rows
     */
    public void add(RowRead.Range read, List<StoredRow> rows, boolean complete) {
        byte[] next = null;
        if (!complete) {
            byte[] last = rows.get(rows.size() - 1).key();
            next = Arrays.copyOf(last, last.length + 1);
        }
        of(read.map(), parts).put(read.key(), new LoadedRange(read, rows, next));
        count += rows.size();
    }

    private static <T> Map<byte[], T> of(long map, Map<Long, Map<byte[], T>> maps) {
        return maps.computeIfAbsent(map, number -> new TreeMap<>(Arrays::compareUnsigned));
    }

    /** Removes rows that match by map and key from the loaded ranges, preserving each range's resume position. */
    void removeIf(BiPredicate<Long, byte[]> filter) {
        for (Map<byte[], LoadedRange> byKey : parts.values()) {
            for (LoadedRange part : byKey.values()) {
                count -= part.rows.size();
                part.rows.removeIf(row -> filter.test(part.map(), row.key()));
                part.rows.trimToSize();
                count += part.rows.size();
            }
        }
    }

    /**
     * Returns the row limit for the next range of a scan. The limit doubles with each range, because a command that
     * needs many ranges is skipping tombstones and rescans all ranges after every load.
     */
    public int nextRangeRows(long map) {
        Map<byte[], LoadedRange> byKey = parts.get(map);
        return MAX_RANGE_ROWS << Math.min(MAX_DOUBLINGS, byKey == null ? 0 : byKey.size());
    }

    /** Returns the number of loaded rows. */
    public int count() {
        return count;
    }

    long generation() {
        return generation;
    }

    /**
     * Returns the loaded value for a key, or null if it was not loaded or fewer than {@code length} bytes were
     * requested.
     */
    @Nullable
    LoadedValue find(long map, byte[] key, int length) {
        Map<byte[], LoadedValue> byKey = keys.get(map);
        LoadedValue found = byKey == null ? null : byKey.get(key);
        return found == null || found.length < length ? null : found;
    }

    /** Returns the loaded range that starts exactly at {@code from}, or null if there is none. */
    @Nullable
    LoadedRange find(long map, byte[] from) {
        Map<byte[], LoadedRange> byKey = parts.get(map);
        return byKey == null ? null : byKey.get(from);
    }
}
