/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A transaction that is committed when the checkpoint is complete that has it. Flink keeps it in checkpoints and savepoints.
 *
 * @param stream {@code scope/stream}
 * @param owner the writer that prepared it
 * @param number under which the stream remembers the commit for this owner, above 0; 0 if the server cannot prepare
 *     transactions, and this one ends with its lease
 * @param time later events of the writer are not older than this; null if nobody knows
 */
public record PreparedTransaction(
        String stream,
        UUID id,
        String owner,
        long number,
        @Nullable Instant time) {}
