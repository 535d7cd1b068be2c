/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import io.headrace.flink.RawEvent;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.data.GenericMapData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.TimestampData;
import org.apache.flink.table.types.DataType;
import org.jspecify.annotations.Nullable;

/** The readable metadata columns of an event. */
enum EventMetadata {
    STREAM("stream"),
    SEGMENT("segment"),
    OFFSET("offset"),
    EVENT_POINTER("event-pointer"),
    ROUTING_KEY("routing-key"),
    KEY("key"),
    TIMESTAMP("timestamp"),
    HEADERS("headers");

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
        return switch (this) {
            case STREAM -> DataTypes.STRING().notNull();
            case SEGMENT, OFFSET -> DataTypes.BIGINT().notNull();
            case EVENT_POINTER -> DataTypes.BYTES().notNull();
            case ROUTING_KEY -> DataTypes.STRING();
            case KEY -> DataTypes.BYTES();
            case TIMESTAMP -> DataTypes.TIMESTAMP_LTZ(3);
            case HEADERS -> DataTypes.MAP(DataTypes.STRING(), DataTypes.BYTES());
        };
    }

    @Nullable
    Object read(RawEvent event) {
        return switch (this) {
            case STREAM -> StringData.fromString(event.stream());
            case SEGMENT -> event.segment();
            case OFFSET -> event.offset();
            case EVENT_POINTER -> event.pointer();
            case ROUTING_KEY -> {
                byte[] key = event.key();
                yield key == null ? null : StringData.fromString(new String(key, StandardCharsets.UTF_8));
            }
            case KEY -> event.key();
            case TIMESTAMP -> {
                Long millis = event.timestamp();
                yield millis == null ? null : TimestampData.fromEpochMillis(millis);
            }
            case HEADERS -> {
                Map<StringData, byte @Nullable []> headers = new LinkedHashMap<>();
                event.headers()
                        .forEach(header -> headers.put(StringData.fromString(header.getKey()), header.getValue()));
                yield new GenericMapData(headers);
            }
        };
    }
}
