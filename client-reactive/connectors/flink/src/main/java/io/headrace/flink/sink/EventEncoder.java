/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.io.Serializable;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/**
 * Maps an element to a payload, target stream and routing key. Serialized with the job.
 *
 * @param stream the default stream
 * @param streamOf selects an element's stream, or null to always use the default
 * @param routingKey extracts an element's routing key, which may be null; null if keys are not used
 */
public record EventEncoder<T>(
        SerializationSchema<T> serializer,
        String stream,
        @Nullable SerializableFunction<T, @Nullable String> streamOf,
        @Nullable SerializableFunction<T, @Nullable String> routingKey)
        implements Serializable {

    String streamFor(T element) {
        String selected = streamOf == null ? null : streamOf.apply(element);
        return selected == null ? stream : selected;
    }

    @Nullable
    String keyFor(T element) {
        return routingKey == null ? null : routingKey.apply(element);
    }
}
