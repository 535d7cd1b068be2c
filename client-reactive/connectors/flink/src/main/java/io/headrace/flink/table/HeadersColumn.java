/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.flink.table.data.ArrayData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/** Extracts headers from a nullable {@code MAP<STRING, BYTES>} column. */
record HeadersColumn(int index) implements SerializableFunction<RowData, Map<String, byte @Nullable []>> {

    @Override
    public Map<String, byte @Nullable []> apply(RowData row) {
        Map<String, byte @Nullable []> headers = new LinkedHashMap<>();
        if (!row.isNullAt(index)) {
            ArrayData names = row.getMap(index).keyArray();
            ArrayData values = row.getMap(index).valueArray();
            for (int i = 0; i < names.size(); i++) {
                if (names.isNullAt(i)) {
                    throw new IllegalArgumentException("a header name must not be null");
                }
                headers.put(names.getString(i).toString(), values.isNullAt(i) ? null : values.getBinary(i));
            }
        }
        return headers;
    }
}
