/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;

/** A local replica of state that other clients modify concurrently. Confined to the event loop. */
public interface StateReplica<S, U> {

    /**
     * Returns the local state.
     *
     * @throws IllegalStateException if the state has not been fetched
     */
    S current();

    /**
     * Conditionally writes the changes computed from the current state, and retries on conflict. Skips the write if
     * there are no changes.
     */
    Future<S> update(Function<? super S, ? extends List<? extends U>> changes);

    /** Writes changes unconditionally. */
    Future<Void> append(List<? extends U> changes);
}
