/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.runtime.checkpoint.CheckpointCoordinator;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets an enumerator have the job's next checkpoint early. Flink's API for sources cannot, so this is the one class that uses Flink's
 * internals. If a version has others, the job goes on, and checkpoints come at their usual times. In the enumerator's thread.
 */
final class JobCheckpoints {
    private static final Logger LOG = LoggerFactory.getLogger(JobCheckpoints.class);

    /** Null if the job takes no checkpoints, or that is unknown. */
    private @Nullable CheckpointCoordinator coordinator;

    private boolean areDisabled;
    private CompletableFuture<?> triggered = CompletableFuture.completedFuture(null);

    /** @param context of an enumerator that has started */
    JobCheckpoints(SplitEnumeratorContext<?> context) {
        try {
            Method getter = context.getClass().getDeclaredMethod("getCoordinatorContext");
            getter.setAccessible(true);
            CheckpointCoordinator found =
                    ((OperatorCoordinator.Context) getter.invoke(context)).getCheckpointCoordinator();
            areDisabled = found == null || !found.isPeriodicCheckpointingConfigured();
            coordinator = areDisabled ? null : found;
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            warn(e);
        }
    }

    private static void warn(Throwable cause) {
        LOG.warn(
                "This version of Flink cannot be asked for a checkpoint, so merged segments wait for the next one",
                cause);
    }

    /** Whether the job is known to take none. In doubt they are waited for, since the order of events depends on that. */
    boolean areDisabled() {
        return areDisabled;
    }

    /**
     * Brings the next checkpoint forward. It counts as a periodic one, so Flink keeps the job's minimum pause and its limit on concurrent
     * checkpoints, and takes none while the job is being stopped.
     *
     * @return false if there is nobody to ask, the one that was triggered before has not ended, or the job does not run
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
