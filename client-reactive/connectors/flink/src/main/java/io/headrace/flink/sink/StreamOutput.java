/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** How the events of a subtask get into one stream. */
interface StreamOutput {

    /** Sends an event; waits while too much is in flight. */
    void write(@Nullable String routingKey, byte[] event) throws IOException, InterruptedException;

    /**
     * Ends what belongs to a checkpoint, when all of it is durable.
     *
     * @param time later events are not older than this; null if nobody knows
     * @return what has to be committed when the checkpoint is complete
     */
    Optional<PreparedTransaction> prepare(@Nullable Instant time) throws IOException, InterruptedException;

    /** Gives up what is not prepared. Does not wait. */
    void close();
}
