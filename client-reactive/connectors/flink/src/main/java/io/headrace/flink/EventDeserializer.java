/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.IOException;
import java.io.Serializable;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.java.typeutils.ResultTypeQueryable;
import org.apache.flink.util.Collector;

/**
 * Converts events to records, with access to event metadata as well as the payload. Each subtask has its own instance
 * and calls it on the task thread, so implementations need not be thread-safe.
 *
 * @param <T> the record type
 */
public interface EventDeserializer<T> extends Serializable, ResultTypeQueryable<T> {

    /** Initializes the deserializer. Called once, before the first event. An exception fails the task. */
    default void open(DeserializationSchema.InitializationContext context) throws Exception {}

    /**
     * Deserializes an event into zero or more records. Null records are dropped.
     *
     * @throws IOException if the event cannot be deserialized; this fails the job
     */
    void deserialize(RawEvent event, Collector<T> records) throws IOException;
}
