/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import org.apache.flink.table.data.RowData;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/** Extracts the value of a nullable string column. */
record TextColumn(int index) implements SerializableFunction<RowData, @Nullable String> {

    @Override
    public @Nullable String apply(RowData row) {
        return row.isNullAt(index) ? null : row.getString(index).toString();
    }
}
