/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Single;
import java.util.Optional;
import java.util.UUID;

/** Writes a task attempt's events to one stream. */
interface TaskOutput {

    /** Writes a record, and succeeds once it is durable. */
    Single<?> write(StreamRecord<byte[]> record);

    /**
     * Finishes the output and returns the ID of the transaction for the driver to commit, if any. Blocks. Called after
     * all events are durable.
     */
    Optional<UUID> finish();

    /** Aborts the output because the attempt failed or another attempt finished first. */
    void abort();
}
