/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Event;
import io.headrace.client.Header;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.util.GenericArrayData;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.jspecify.annotations.Nullable;

/** The columns of the read schema, with their user-facing names. */
enum ReadColumn {
    /** The event payload, which is null for a tombstone. */
    VALUE("value"),
    /** The stream name as {@code scope/stream}. */
    STREAM("stream"),
    /** The segment ID. */
    SEGMENT("segment"),
    /** The event's start offset in its segment, in bytes. */
    OFFSET("offset"),
    /** The event pointer, a permanent reference in the format used by all clients. */
    POINTER("pointer"),
    /** A record's key. */
    KEY("key"),
    /** A record's timestamp. */
    TIMESTAMP("timestamp"),
    /** A record's headers, in the form that Spark's Kafka connector uses. */
    HEADERS("headers");

    static final ArrayType HEADERS_TYPE = DataTypes.createArrayType(
            new StructType().add("key", DataTypes.StringType).add("value", DataTypes.BinaryType));

    private static final List<ReadColumn> WITHOUT_METADATA = List.of(VALUE, STREAM, SEGMENT, OFFSET, POINTER);

    private final String columnName;

    ReadColumn(String columnName) {
        this.columnName = columnName;
    }

    private DataType type() {
        return switch (this) {
            case VALUE, POINTER, KEY -> DataTypes.BinaryType;
            case STREAM -> DataTypes.StringType;
            case SEGMENT, OFFSET -> DataTypes.LongType;
            case TIMESTAMP -> DataTypes.TimestampType;
            case HEADERS -> HEADERS_TYPE;
        };
    }

    private boolean isNullable() {
        return this == VALUE || this == KEY || this == TIMESTAMP;
    }

    /** Returns the columns that the options select. */
    static List<ReadColumn> all(SparkConnectorOptions options) {
        return options.includesMetadata() ? List.of(values()) : WITHOUT_METADATA;
    }

    static Column[] columns(SparkConnectorOptions options) {
        return all(options).stream()
                .map(column -> Column.create(column.columnName, column.type(), column.isNullable()))
                .toArray(Column[]::new);
    }

    static StructType schema(List<ReadColumn> columns) {
        StructType schema = new StructType();
        for (ReadColumn column : columns) {
            schema = schema.add(column.columnName, column.type(), column.isNullable());
        }
        return schema;
    }

    /** Returns the columns of a projection of the schema, in projection order. */
    static List<ReadColumn> of(StructType projection) {
        return Arrays.stream(projection.fieldNames())
                .map(name -> Arrays.stream(values())
                        .filter(column -> column.columnName.equals(name))
                        .findFirst()
                        .orElseThrow())
                .toList();
    }

    /** Returns this column's value for an event, in Spark's internal representation. */
    @Nullable
    Object of(Event<byte[]> event, UTF8String stream, long segment) {
        return switch (this) {
            case VALUE -> event.isTombstone() ? null : event.value();
            case STREAM -> stream;
            case SEGMENT -> segment;
            case OFFSET -> event.pointer().offset();
            case POINTER -> event.pointer().toBytes();
            case KEY -> event.keyBytes().map(ReadColumn::toArray).orElse(null);
            case TIMESTAMP ->
                event.timestamp()
                        .map(time -> TimeUnit.MILLISECONDS.toMicros(time.toEpochMilli()))
                        .orElse(null);
            case HEADERS ->
                new GenericArrayData(
                        event.headers().stream().map(ReadColumn::toRow).toArray());
        };
    }

    private static GenericInternalRow toRow(Header header) {
        return new GenericInternalRow(
                new @Nullable Object[] {UTF8String.fromString(header.name()), header.isNull() ? null : header.value()});
    }

    private static byte[] toArray(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }
}
