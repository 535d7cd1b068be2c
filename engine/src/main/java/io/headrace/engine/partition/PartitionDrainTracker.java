/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.partition.Checkpointer.RecoveryPoint;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tracks pending drain and close requests, and the number of checkpoints they may still trigger. */
final class PartitionDrainTracker {
    /** Maximum number of checkpoints per drain. Little data is logged while the second one is taken. */
    private static final int MAX_DRAIN_CHECKPOINTS = 2;

    /**
     * A request to drain the partition.
     *
     * @param before the newest checkpoint at the time of the request
     */
    private record Drain(@Nullable RecoveryPoint before, Consumer<Boolean> drained) {}

    private @Nullable Drain drain;
    private @Nullable Runnable closed;

    /** Whether a drain was requested, in which case closing takes no checkpoint. */
    private boolean wasDrained;

    private int checkpointsLeft;

    void beginDrain(@Nullable RecoveryPoint newest, Consumer<Boolean> drained) {
        drain = new Drain(newest, drained);
        wasDrained = true;
        checkpointsLeft = MAX_DRAIN_CHECKPOINTS;
    }

    void beginClose(Runnable whenClosed) {
        closed = whenClosed;
        checkpointsLeft = wasDrained ? 0 : 1;
    }

    boolean isDraining() {
        return drain != null;
    }

    boolean isClosing() {
        return closed != null;
    }

    boolean mayTakeCheckpoint() {
        return checkpointsLeft > 0;
    }

    void onCheckpointStarted() {
        checkpointsLeft--;
    }

    /** Skips the remaining checkpoints, since a retry would fail too. */
    void onCheckpointFailed() {
        checkpointsLeft = 0;
    }

    /**
     * Completes the pending drain request, if any.
     *
     * @param newest the current newest checkpoint
     * @param forceSuccess whether to report success even without a new checkpoint
     */
    void endDrain(@Nullable RecoveryPoint newest, boolean forceSuccess) {
        Drain ended = drain;
        drain = null;
        if (ended != null) {
            ended.drained().accept(forceSuccess || !Objects.equals(newest, ended.before()));
        }
    }

    void endClose() {
        Runnable ended = closed;
        closed = null;
        if (ended != null) {
            ended.run();
        }
    }
}
