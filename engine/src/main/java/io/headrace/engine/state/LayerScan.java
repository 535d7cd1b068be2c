/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** A scan over on-heap rows. */
final class LayerScan implements ByteScan {
    private final Iterator<Map.Entry<byte[], byte[]>> rows;
    private Map.@Nullable Entry<byte[], byte[]> current;

    private LayerScan(Iterator<Map.Entry<byte[], byte[]>> rows) {
        this.rows = rows;
    }

    /** @param rows the rows to scan, or null for an empty scan */
    static ByteScan of(@Nullable NavigableMap<byte[], byte[]> rows, byte[] from) {
        return rows == null
                ? EMPTY
                : new LayerScan(rows.tailMap(from, true).entrySet().iterator());
    }

    @Override
    public boolean next() {
        current = rows.hasNext() ? rows.next() : null;
        return current != null;
    }

    @Override
    public byte[] key() {
        return current().getKey();
    }

    @Override
    public byte[] value() {
        return current().getValue();
    }

    private Map.Entry<byte[], byte[]> current() {
        Map.Entry<byte[], byte[]> row = current;
        if (row == null) {
            throw new IllegalStateException("scan has no current entry");
        }
        return row;
    }

    @Override
    public void close() {}
}
