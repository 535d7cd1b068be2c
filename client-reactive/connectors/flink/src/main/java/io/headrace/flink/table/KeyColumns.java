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
 * Makes a routing key of columns: their values as text, with {@code |} between them. So a column of text gives the key that any
 * other program would use. A null counts as empty text.
 */
record KeyColumns(List<RowData.FieldGetter> columns) implements SerializableFunction<RowData, @Nullable String> {

    /** @throws ValidationException if there is no such column, or it has no text that is always the same */
    static KeyColumns of(DataType type, List<String> names) {
        List<String> known = DataType.getFieldNames(type);
        List<DataType> types = DataType.getFieldDataTypes(type);
        return new KeyColumns(names.stream()
                .map(name -> {
                    int index = known.indexOf(name);
                    if (index < 0) {
                        throw new ValidationException(
                                "The routing key cannot have '" + name + "': the columns of events are " + known + ".");
                    }
                    LogicalType column = types.get(index).getLogicalType();
                    if (column.is(LogicalTypeFamily.CONSTRUCTED) || column.is(LogicalTypeFamily.BINARY_STRING)) {
                        throw new ValidationException("The routing key cannot have '" + name
                                + "', because it is of the type " + column + ": use columns of text or numbers.");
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
