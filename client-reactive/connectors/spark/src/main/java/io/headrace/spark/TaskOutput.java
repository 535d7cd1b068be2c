/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.reactivex.rxjava3.core.Single;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What an attempt of a task writes to one stream. */
interface TaskOutput {

    /** Writes an event; null is no routing key. */
    Single<byte[]> write(@Nullable String key, byte[] event);

    /** Called when all events are durable; waits. The id of the transaction that the driver has to commit, if there is one. */
    Optional<UUID> finish();

    /** The attempt has failed, or another one was faster. */
    void abort();
}
