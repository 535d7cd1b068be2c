/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import io.headrace.flink.RawEvent;
import java.util.Arrays;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.types.DataType;

/** The readable metadata columns of an event. */
enum EventMetadata {
    STREAM("stream"),
    SEGMENT("segment"),
    OFFSET("offset"),
    EVENT_POINTER("event-pointer");

    private final String key;

    EventMetadata(String key) {
        this.key = key;
    }

    static EventMetadata of(String key) {
        return Arrays.stream(values())
                .filter(metadata -> metadata.key.equals(key))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown metadata key: " + key));
    }

    String key() {
        return key;
    }

    DataType type() {
        DataType type =
                switch (this) {
                    case STREAM -> DataTypes.STRING();
                    case SEGMENT, OFFSET -> DataTypes.BIGINT();
                    case EVENT_POINTER -> DataTypes.BYTES();
                };
        return type.notNull();
    }

    Object read(RawEvent event) {
        return switch (this) {
            case STREAM -> StringData.fromString(event.stream());
            case SEGMENT -> event.segment();
            case OFFSET -> event.offset();
            case EVENT_POINTER -> event.pointer();
        };
    }
}
