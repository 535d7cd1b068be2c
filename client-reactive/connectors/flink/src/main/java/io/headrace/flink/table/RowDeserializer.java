/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import io.headrace.flink.EventDeserializer;
import io.headrace.flink.RawEvent;
import java.io.IOException;
import java.util.List;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.utils.JoinedRowData;
import org.apache.flink.util.Collector;

/** Converts events to rows with the format's columns followed by the metadata columns. Skips tombstones. */
final class RowDeserializer implements EventDeserializer<RowData> {
    private static final long serialVersionUID = 1L;

    private final DeserializationSchema<RowData> format;
    private final EventMetadata[] metadata;
    private final TypeInformation<RowData> type;

    RowDeserializer(
            DeserializationSchema<RowData> format, List<EventMetadata> metadata, TypeInformation<RowData> type) {
        this.format = format;
        this.metadata = metadata.toArray(new EventMetadata[0]);
        this.type = type;
    }

    @Override
    public void open(DeserializationSchema.InitializationContext context) throws Exception {
        format.open(context);
    }

    @Override
    public void deserialize(RawEvent event, Collector<RowData> records) throws IOException {
        if (event.isTombstone()) {
            return;
        }
        format.deserialize(
                event.value(), metadata.length == 0 ? records : new MetadataAppender(metadataOf(event), records));
    }

    private RowData metadataOf(RawEvent event) {
        GenericRowData row = new GenericRowData(metadata.length);
        for (int i = 0; i < metadata.length; i++) {
            row.setField(i, metadata[i].read(event));
        }
        return row;
    }

    @Override
    public TypeInformation<RowData> getProducedType() {
        return type;
    }

    private record MetadataAppender(RowData metadata, Collector<RowData> records) implements Collector<RowData> {

        @Override
        public void collect(RowData row) {
            records.collect(new JoinedRowData(row.getRowKind(), row, metadata));
        }

        @Override
        public void close() {}
    }
}
