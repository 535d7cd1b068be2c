/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

import io.headrace.engine.partition.Loop;
import java.util.function.BooleanSupplier;

/** Provides access to all partition logs of a cluster. */
public interface LogStore {

    /**
     * Takes over a partition's log, creating it if necessary. Increments the epoch by compare-and-set, fences the
     * previous owner and determines which frames survive. Once {@code opened} is called, no further frames are
     * acknowledged to previous owners.
     *
     * @param partition the partition name: letters, digits and {@code -}
     * @param loop the event loop on which the log's callbacks run
     * @param wanted checked on the event loop just before the current owner is fenced; returning false cancels the
     *     operation
     * @param opened receives the log, or a {@link LogException}, after which the call may be retried
     */
    void open(String partition, Loop loop, BooleanSupplier wanted, Callback<PartitionLog> opened);

    /** Takes over a partition's log unconditionally. */
    default void open(String partition, Loop loop, Callback<PartitionLog> opened) {
        open(partition, loop, () -> true, opened);
    }
}
