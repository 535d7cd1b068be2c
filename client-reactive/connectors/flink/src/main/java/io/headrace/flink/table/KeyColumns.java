/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import java.util.List;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.types.DataType;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.table.types.logical.LogicalTypeFamily;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/**
 * Builds a routing key by joining column values with {@code |}. A single string column therefore yields the same key
 * that other clients would use. Nulls are treated as empty strings.
 */
record KeyColumns(List<RowData.FieldGetter> columns) implements SerializableFunction<RowData, @Nullable String> {

    /**
     * Creates a key extractor for the named columns.
     *
     * @throws ValidationException if a column does not exist or has no stable string representation
     */
    static KeyColumns of(DataType type, List<String> names) {
        List<String> fieldNames = DataType.getFieldNames(type);
        List<DataType> types = DataType.getFieldDataTypes(type);
        return new KeyColumns(names.stream()
                .map(name -> {
                    int index = fieldNames.indexOf(name);
                    if (index < 0) {
                        throw new ValidationException(
                                "routing key column '" + name + "' does not exist; available columns: " + fieldNames);
                    }
                    LogicalType column = types.get(index).getLogicalType();
                    if (column.is(LogicalTypeFamily.CONSTRUCTED) || column.is(LogicalTypeFamily.BINARY_STRING)) {
                        throw new ValidationException("routing key column '" + name + "' has unsupported type " + column
                                + "; use string or numeric columns");
                    }
                    return RowData.createFieldGetter(column, index);
                })
                .toList());
    }

    @Override
    public String apply(RowData row) {
        StringBuilder key = new StringBuilder();
        for (int i = 0; i < columns.size(); i++) {
            Object value = columns.get(i).getFieldOrNull(row);
            key.append(i == 0 ? "" : "|").append(value == null ? "" : value);
        }
        return key.toString();
    }
}
