/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A transaction to commit when its checkpoint completes. Stored in checkpoints and savepoints.
 *
 * @param stream the stream name as {@code scope/stream}
 * @param owner the name of the writer that prepared the transaction
 * @param number the owner's positive sequence number, under which the stream records the commit; 0 if the server does
 *     not support prepared transactions, in which case the transaction expires with its lease
 * @param time a lower bound on the event time of the writer's later events, or null if unknown
 */
public record PreparedTransaction(
        String stream,
        UUID id,
        String owner,
        long number,
        @Nullable Instant time) {}
