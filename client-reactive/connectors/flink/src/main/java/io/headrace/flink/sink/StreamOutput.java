/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.StreamRecord;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Writes a subtask's events to one stream. */
interface StreamOutput {

    /** Sends an event, blocking at the in-flight limit. */
    void write(StreamRecord<byte[]> record) throws IOException, InterruptedException;

    /**
     * Prepares for a checkpoint. Called after the checkpoint's events are durable.
     *
     * @param time a lower bound on the event time of later events, or null if unknown
     * @return the transaction to commit when the checkpoint completes, if any
     */
    Optional<PreparedTransaction> prepare(@Nullable Instant time) throws IOException, InterruptedException;

    /** Abandons any unprepared writes. Does not block. */
    void close();
}
