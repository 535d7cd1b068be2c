/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.Header;
import io.headrace.client.StreamRecord;
import java.io.Serializable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/**
 * Maps an element to a payload, target stream and routing key. Serialized with the job.
 *
 * @param stream the default stream
 * @param streamOf selects an element's stream, or null to always use the default
 * @param routingKey extracts an element's routing key, which may be null; null if keys are not used
 * @param timestamp extracts an element's timestamp in epoch milliseconds, which may be null; null if not used
 * @param headers extracts an element's headers; null if not used
 */
public record EventEncoder<T>(
        SerializationSchema<T> serializer,
        String stream,
        @Nullable SerializableFunction<T, @Nullable String> streamOf,
        @Nullable SerializableFunction<T, @Nullable String> routingKey,
        @Nullable SerializableFunction<T, @Nullable Long> timestamp,
        @Nullable SerializableFunction<T, Map<String, byte @Nullable []>> headers)
        implements Serializable {

    String streamFor(T element) {
        String selected = streamOf == null ? null : streamOf.apply(element);
        return selected == null ? stream : selected;
    }

    /** @param flinkMillis the timestamp to store unless the encoder extracts its own, or null */
    StreamRecord<byte[]> recordFor(T element, byte[] value, @Nullable Long flinkMillis) {
        StreamRecord<byte[]> record = StreamRecord.of(value);
        String key = routingKey == null ? null : routingKey.apply(element);
        if (key != null) {
            record = record.withKey(key);
        }
        Long millis = timestamp == null ? flinkMillis : timestamp.apply(element);
        if (millis != null) {
            record = record.withTimestamp(Instant.ofEpochMilli(millis));
        }
        if (headers == null) {
            return record;
        }
        List<Header> all = new ArrayList<>();
        headers.apply(element)
                .forEach((name, bytes) -> all.add(bytes == null ? Header.ofNull(name) : Header.of(name, bytes)));
        return record.withHeaders(all);
    }
}
