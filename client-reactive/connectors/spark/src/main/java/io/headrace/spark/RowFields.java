/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.StreamName;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Optional;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.BinaryType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StringType;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;

/**
 * Where the parts of an event are in rows to be written. Spark may use the memory of a row again, so all that is read here is a copy.
 *
 * @param value place of the column with the event
 * @param isText whether that is text, and not bytes
 * @param key place of the column with the routing key; -1 if there is none
 * @param stream place of the column with the stream; -1 if all rows go to one
 * @param only that one; empty if there is a column
 */
record RowFields(int value, boolean isText, int key, int stream, String only) implements Serializable {
    private static final String VALUE = "value";
    private static final String KEY = "key";
    private static final String STREAM = "stream";

    /**
     * Finds the columns.
     *
     * @param only the stream that the user has named, which comes before a column
     * @throws IllegalArgumentException if columns are missing, or have other types
     */
    static RowFields of(StructType schema, Optional<String> only) {
        int value = find(schema, VALUE);
        if (value < 0) {
            throw new IllegalArgumentException("a column \"" + VALUE + "\" is missing: the events, as text or bytes. "
                    + "to_json(struct(*)) AS " + VALUE + " makes them of all columns");
        }
        DataType type = schema.apply(value).dataType();
        boolean isText = type instanceof StringType;
        if (!isText && !(type instanceof BinaryType)) {
            throw new IllegalArgumentException("the column \"" + VALUE + "\" must be text or bytes, not " + type.sql());
        }
        int stream = only.isPresent() ? -1 : find(schema, STREAM);
        if (only.isEmpty() && stream < 0) {
            throw new IllegalArgumentException("\"" + Options.STREAM
                    + "\" is missing: the stream to write to, as scope/stream, in an option or a column of that name");
        }
        requireText(schema, stream);
        int key = find(schema, KEY);
        requireText(schema, key);
        return new RowFields(
                value,
                isText,
                key,
                stream,
                only.map(name -> StreamName.of(name).toString()).orElse(""));
    }

    private static int find(StructType schema, String name) {
        return Arrays.asList(schema.fieldNames()).indexOf(name);
    }

    private static void requireText(StructType schema, int column) {
        if (column >= 0 && !(schema.apply(column).dataType() instanceof StringType)) {
            throw new IllegalArgumentException(
                    "the column \"" + schema.apply(column).name() + "\" must be text, not "
                            + schema.apply(column).dataType().sql() + ": use CAST(… AS STRING)");
        }
    }

    /** The event itself. */
    byte[] valueOf(InternalRow row) {
        if (row.isNullAt(value)) {
            throw new IllegalArgumentException("there is a row without a value: leave such rows out");
        }
        return isText ? row.getUTF8String(value).clone().getBytes() : row.getBinary(value);
    }

    /** The routing key; null if the event may go to any segment. */
    @Nullable
    String keyOf(InternalRow row) {
        return key < 0 || row.isNullAt(key) ? null : row.getUTF8String(key).toString();
    }

    /** The stream that the event is for. */
    String streamOf(InternalRow row) {
        if (stream < 0) {
            return only;
        }
        if (row.isNullAt(stream)) {
            throw new IllegalArgumentException("there is a row without a stream");
        }
        return row.getUTF8String(stream).toString();
    }
}
