/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

/** Receives partition lifecycle events. Each method is called at most once, on the partition's event loop. */
public interface PartitionListener {

    /** Called when recovery has completed and the partition accepts commands. */
    void serving();

    /**
     * Called when the partition has failed and its uncommitted state has been discarded. A replacement may be started
     * unless {@code cause} is {@link io.headrace.engine.log.LogException.Kind#FENCED}.
     */
    void onFailure(Throwable cause);
}
