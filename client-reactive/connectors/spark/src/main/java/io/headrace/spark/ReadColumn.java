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

/** The columns of the read schema, with their user-facing names. */
enum ReadColumn {
    /** The event payload. */
    VALUE("value"),
    /** The stream name as {@code scope/stream}. */
    STREAM("stream"),
    /** The segment ID. */
    SEGMENT("segment"),
    /** The event's start offset in its segment, in bytes. */
    OFFSET("offset"),
    /** The event pointer, a permanent reference in the format used by all clients. */
    POINTER("pointer");

    private final String columnName;

    ReadColumn(String columnName) {
        this.columnName = columnName;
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
                .map(column -> Column.create(column.columnName, column.type(), false))
                .toArray(Column[]::new);
    }

    /** Returns the full schema. */
    static StructType schema() {
        return schema(List.of(values()));
    }

    static StructType schema(List<ReadColumn> columns) {
        StructType schema = new StructType();
        for (ReadColumn column : columns) {
            schema = schema.add(column.columnName, column.type(), false);
        }
        return schema;
    }

    /** Returns the columns of a projection of {@link #schema()}, in projection order. */
    static List<ReadColumn> of(StructType projection) {
        return Arrays.stream(projection.fieldNames())
                .map(name -> Arrays.stream(values())
                        .filter(column -> column.columnName.equals(name))
                        .findFirst()
                        .orElseThrow())
                .toList();
    }

    /** Returns this column's value for an event, in Spark's internal representation. */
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
