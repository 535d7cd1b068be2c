/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.io.Serializable;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/**
 * What a sink makes of an element. It travels with the job.
 *
 * @param stream where elements go for which {@code streamOf} has no other stream
 * @param streamOf null if all go to the same
 * @param routingKey null if there are no keys; may return null for an element without
 */
public record EventEncoder<T>(
        SerializationSchema<T> serializer,
        String stream,
        @Nullable SerializableFunction<T, @Nullable String> streamOf,
        @Nullable SerializableFunction<T, @Nullable String> routingKey)
        implements Serializable {

    String streamFor(T element) {
        String other = streamOf == null ? null : streamOf.apply(element);
        return other == null ? stream : other;
    }

    @Nullable
    String keyFor(T element) {
        return routingKey == null ? null : routingKey.apply(element);
    }
}
