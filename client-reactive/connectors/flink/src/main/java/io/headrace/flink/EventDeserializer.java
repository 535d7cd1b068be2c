/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.IOException;
import java.io.Serializable;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.java.typeutils.ResultTypeQueryable;
import org.apache.flink.util.Collector;

/**
 * Makes a job's records from events, if more than the event's value is of interest. Each subtask has its own, and calls it in the
 * thread of its task.
 */
public interface EventDeserializer<T> extends Serializable, ResultTypeQueryable<T> {

    /** Called once, before the first event. */
    default void open(DeserializationSchema.InitializationContext context) throws Exception {}

    /**
     * Passes on what an event is to the job: any number of records. A null is left out.
     *
     * @throws IOException if it cannot be read, which fails the job
     */
    void deserialize(RawEvent event, Collector<T> records) throws IOException;
}
