/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.IOException;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.util.Collector;

/** Deserializes event payloads with a Flink {@link DeserializationSchema}. Skips tombstones. */
final class ValueDeserializer<T> implements EventDeserializer<T> {
    private static final long serialVersionUID = 1L;

    private final DeserializationSchema<T> format;

    ValueDeserializer(DeserializationSchema<T> format) {
        this.format = format;
    }

    @Override
    public void open(DeserializationSchema.InitializationContext context) throws Exception {
        format.open(context);
    }

    @Override
    public void deserialize(RawEvent event, Collector<T> records) throws IOException {
        if (!event.isTombstone()) {
            format.deserialize(event.value(), records);
        }
    }

    @Override
    public TypeInformation<T> getProducedType() {
        return format.getProducedType();
    }
}
