/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import java.util.stream.IntStream;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.utils.ProjectedRowData;

/** Strips the trailing metadata columns from a row before passing it to the format. */
record MetadataStrippingSchema(SerializationSchema<RowData> format, int count) implements SerializationSchema<RowData> {

    @Override
    public void open(InitializationContext context) throws Exception {
        format.open(context);
    }

    @Override
    public byte[] serialize(RowData row) {
        return format.serialize(
                ProjectedRowData.from(IntStream.range(0, count).toArray()).replaceRow(row));
    }
}
