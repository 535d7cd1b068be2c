/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Event;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;

/** The columns of events. The names are what users write. */
enum ReadColumn {
    /** What was written. */
    VALUE("value"),
    /** {@code scope/stream}. */
    STREAM("stream"),
    /** Id of the segment. */
    SEGMENT("segment"),
    /** Of the event's first byte in its segment, in bytes. */
    OFFSET("offset"),
    /** The permanent address of the event, as all clients understand it. */
    POINTER("pointer");

    private final String title;

    ReadColumn(String title) {
        this.title = title;
    }

    private DataType type() {
        return switch (this) {
            case VALUE, POINTER -> DataTypes.BinaryType;
            case STREAM -> DataTypes.StringType;
            case SEGMENT, OFFSET -> DataTypes.LongType;
        };
    }

    static Column[] columns() {
        return Arrays.stream(values())
                .map(column -> Column.create(column.title, column.type(), false))
                .toArray(Column[]::new);
    }

    /** All columns. */
    static StructType schema() {
        return schema(List.of(values()));
    }

    static StructType schema(List<ReadColumn> columns) {
        StructType schema = new StructType();
        for (ReadColumn column : columns) {
            schema = schema.add(column.title, column.type(), false);
        }
        return schema;
    }

    /** The columns of a part of {@link #schema()}, in its order. */
    static List<ReadColumn> of(StructType part) {
        return Arrays.stream(part.fieldNames())
                .map(name -> Arrays.stream(values())
                        .filter(column -> column.title.equals(name))
                        .findFirst()
                        .orElseThrow())
                .toList();
    }

    /** The value for an event, as Spark has it in rows. */
    Object of(Event<byte[]> event, UTF8String stream, long segment) {
        return switch (this) {
            case VALUE -> event.value();
            case STREAM -> stream;
            case SEGMENT -> segment;
            case OFFSET -> event.pointer().offset();
            case POINTER -> event.pointer().toBytes();
        };
    }
}
