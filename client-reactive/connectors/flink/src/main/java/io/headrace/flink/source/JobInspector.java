/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.runtime.checkpoint.CheckpointCoordinator;
import org.apache.flink.runtime.executiongraph.ExecutionJobVertex;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.streaming.api.graph.StreamConfig;

/** Reads the properties of a job that decide whether segments may move between subtasks. The source API lacks them, so this class uses Flink internals. */
final class JobInspector {

    /** The operators of {@code assignTimestampsAndWatermarks}, and of a {@code WATERMARK} clause that is not evaluated per segment. */
    private static final Set<String> WATERMARK_ASSIGNERS =
            Set.of("TimestampsAndWatermarksOperatorFactory", "WatermarkAssignerOperatorFactory");

    private JobInspector() {}

    /** Returns the coordinator context of a started enumerator. */
    static OperatorCoordinator.Context coordinatorContext(SplitEnumeratorContext<?> context)
            throws ReflectiveOperationException {
        Method getter = context.getClass().getDeclaredMethod("getCoordinatorContext");
        getter.setAccessible(true);
        return (OperatorCoordinator.Context) getter.invoke(context);
    }

    /** Returns why a handover could reorder events or make them late in this job, with the remedy, or empty if it is safe. */
    static Optional<String> findHandoverObstacle(SplitEnumeratorContext<?> context) {
        try {
            OperatorCoordinator.Context job = coordinatorContext(context);
            CheckpointCoordinator checkpoints = job.getCheckpointCoordinator();
            if (checkpoints == null
                    || !checkpoints.isPeriodicCheckpointingConfigured()
                    || (Boolean) read(checkpoints, "unalignedCheckpointsEnabled")) {
                return Optional.of("the job takes no aligned checkpoints, so a merge can also reorder the events of a"
                        + " routing key; enable checkpointing without execution.checkpointing.unaligned.enabled");
            }
            List<?> vertices =
                    (List<?>) read(read(checkpoints, "checkpointPlanCalculator"), "jobVerticesInTopologyOrder");
            return vertices.stream()
                            .anyMatch(vertex ->
                                    assignsWatermarks((ExecutionJobVertex) vertex, job.getUserCodeClassloader()))
                    ? Optional.of("the job assigns watermarks after a source, where a handover cannot hold them back;"
                            + " pass the WatermarkStrategy to fromSource, or enable scan.per-segment-watermarks")
                    : Optional.empty();
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            return Optional.of("the job cannot be inspected (" + e
                    + "); use a connector release that supports this Flink version");
        }
    }

    private static boolean assignsWatermarks(ExecutionJobVertex vertex, ClassLoader loader) {
        return new StreamConfig(vertex.getJobVertex().getConfiguration())
                .getTransitiveChainedTaskConfigsWithSelf(loader).values().stream()
                        .map(operator -> operator.getStreamOperatorFactoryClass(loader))
                        .anyMatch(factory -> factory != null && WATERMARK_ASSIGNERS.contains(factory.getSimpleName()));
    }

    private static Object read(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
