/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

import io.headrace.engine.partition.Loop;

/** Stores the checkpoints of all partitions, separately from their logs. */
public interface CheckpointStore {

    /**
     * Opens a partition's checkpoints for one owner, without reading data or modifying that of previous owners.
     *
     * @param epoch the owner's log epoch, which separates the data of different owners
     * @param loop the event loop on which callbacks run
     */
    PartitionCheckpoints open(String partition, long epoch, Loop loop);
}
