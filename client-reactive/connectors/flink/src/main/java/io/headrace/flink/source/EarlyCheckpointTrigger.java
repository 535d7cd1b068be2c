/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.runtime.checkpoint.CheckpointCoordinator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Triggers early checkpoints for the enumerator. Flink's source API does not support this, so this class uses Flink
 * internals. With an incompatible Flink version, the job falls back to regular checkpoints.
 * Confined to the enumerator thread.
 */
final class EarlyCheckpointTrigger {
    private static final Logger LOG = LoggerFactory.getLogger(EarlyCheckpointTrigger.class);

    /** Null if checkpointing is disabled or the coordinator is inaccessible. */
    private @Nullable CheckpointCoordinator coordinator;

    private boolean isCheckpointingDisabled;
    private CompletableFuture<?> triggered = CompletableFuture.completedFuture(null);

    /** Looks up the checkpoint coordinator. The enumerator must have been started. */
    EarlyCheckpointTrigger(SplitEnumeratorContext<?> context) {
        try {
            CheckpointCoordinator found =
                    FlinkInternals.coordinatorContext(context).getCheckpointCoordinator();
            isCheckpointingDisabled = found == null || !found.isPeriodicCheckpointingConfigured();
            coordinator = isCheckpointingDisabled ? null : found;
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            warn(e);
        }
    }

    private static void warn(Throwable cause) {
        LOG.warn(
                "Cannot trigger checkpoints with this Flink version; merged segments will wait for the"
                        + " next periodic checkpoint",
                cause);
    }

    /**
     * Returns whether checkpointing is known to be disabled. Returns false if unknown.
     */
    boolean isCheckpointingDisabled() {
        return isCheckpointingDisabled;
    }

    /**
     * Triggers the next checkpoint early. It is marked as periodic, so Flink honors the minimum pause and the
     * concurrency limit, and skips it while the job is stopping.
     *
     * @return false if the coordinator is unavailable, the previously triggered checkpoint is in progress, or the job
     *     is not running
     */
    boolean trigger() {
        try {
            if (coordinator == null || !triggered.isDone() || !coordinator.isPeriodicCheckpointingStarted()) {
                return false;
            }
            triggered = coordinator.triggerCheckpoint(/* isPeriodic= */ true);
        } catch (LinkageError e) {
            warn(e);
        }
        return true;
    }
}
