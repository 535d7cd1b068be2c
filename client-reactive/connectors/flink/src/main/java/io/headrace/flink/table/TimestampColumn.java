/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import org.apache.flink.table.data.RowData;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/** Extracts epoch milliseconds from a nullable {@code TIMESTAMP_LTZ(3)} column, or none if the index is negative. */
record TimestampColumn(int index) implements SerializableFunction<RowData, @Nullable Long> {

    @Override
    public @Nullable Long apply(RowData row) {
        return index < 0 || row.isNullAt(index)
                ? null
                : row.getTimestamp(index, 3).getMillisecond();
    }
}
