/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.reactivex.rxjava3.core.Single;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Writes a task attempt's events to one stream. */
interface TaskOutput {

    /** Writes an event with an optional routing key. */
    Single<?> write(@Nullable String key, byte[] event);

    /**
     * Finishes the output and returns the ID of the transaction for the driver to commit, if any. Blocks. Called after
     * all events are durable.
     */
    Optional<UUID> finish();

    /** Aborts the output because the attempt failed or another attempt finished first. */
    void abort();
}
