/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.flink.source.HandoverPolicy.KeyOrder;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.runtime.checkpoint.CheckpointCoordinator;
import org.apache.flink.runtime.execution.SuppressRestartsException;
import org.apache.flink.runtime.executiongraph.ExecutionJobVertex;
import org.apache.flink.runtime.jobgraph.DistributionPattern;
import org.apache.flink.runtime.jobgraph.JobVertex;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.streaming.api.datastream.AsyncDataStream;
import org.apache.flink.streaming.api.graph.NonChainedOutput;
import org.apache.flink.streaming.api.graph.StreamConfig;
import org.apache.flink.streaming.api.operators.async.AsyncWaitOperatorFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Derives the {@link HandoverPolicy} from the properties of a job. The source API lacks them, so this class uses Flink internals. */
final class JobInspector {
    private static final Logger LOG = LoggerFactory.getLogger(JobInspector.class);

    /** The operators of {@code assignTimestampsAndWatermarks}, and of a {@code WATERMARK} clause that is not evaluated per segment. */
    private static final Set<String> WATERMARK_ASSIGNERS =
            Set.of("TimestampsAndWatermarksOperatorFactory", "WatermarkAssignerOperatorFactory");

    private static final String OPT_OUT =
            ". If the job does not need key order, set keyOrder(false) or, in SQL, 'scan.key-order' = 'false'";

    private static final String UNALIGNED =
            "the job takes unaligned checkpoints; disable execution.checkpointing.unaligned.enabled";

    /**
     * The reasons, each with its remedy, why a handover is unsafe in a job.
     *
     * @param toOrder why no checkpoint flushes a subtask's events, or null if any does
     * @param toMove why a successor must not go to another subtask than those of its predecessors, or null if it may
     */
    private record Obstacles(
            @Nullable String toOrder, @Nullable String toMove, boolean hasCheckpoints) {

        static Obstacles withoutCheckpoints(String reason) {
            return new Obstacles(reason, reason, false);
        }
    }

    private JobInspector() {}

    /** Returns the coordinator context of a started enumerator. */
    static OperatorCoordinator.Context coordinatorContext(SplitEnumeratorContext<?> context)
            throws ReflectiveOperationException {
        Method getter = context.getClass().getDeclaredMethod("getCoordinatorContext");
        getter.setAccessible(true);
        return (OperatorCoordinator.Context) getter.invoke(context);
    }

    /**
     * Chooses the policy of a started enumerator, and logs how it limits the use of subtasks.
     *
     * @throws SuppressRestartsException if a parallel job needs key order, and has checkpoints that do not flush its
     *     events. Reading with fewer subtasks instead would let a production job fall behind unnoticed.
     */
    static HandoverPolicy choosePolicy(SplitEnumeratorContext<?> context, SourceSettings settings) {
        boolean isBounded = settings.end() != null;
        boolean isParallel = context.currentParallelism() > 1;
        Obstacles obstacles = findObstacles(context, isBounded);
        if (settings.keyOrder() && obstacles.toOrder() != null) {
            if (isParallel && obstacles.hasCheckpoints()) {
                throw new SuppressRestartsException(new IllegalStateException("with " + context.currentParallelism()
                        + " subtasks, a merge of segments could reorder the events of a routing key, because "
                        + obstacles.toOrder() + OPT_OUT));
            }
            if (isParallel) {
                LOG.warn(
                        "The segments {} are read by one subtask, because {}{}",
                        isBounded ? "that share keys" : "of each stream",
                        obstacles.toOrder(),
                        OPT_OUT);
            }
            return new HandoverPolicy(KeyOrder.BY_SUBTASK, false);
        }
        if (isParallel && obstacles.toMove() != null) {
            LOG.warn("The successors of a segment stay with its subtask, because {}", obstacles.toMove());
        }
        return new HandoverPolicy(
                settings.keyOrder() ? KeyOrder.BY_CHECKPOINT : KeyOrder.NONE, obstacles.toMove() == null);
    }

    private static Obstacles findObstacles(SplitEnumeratorContext<?> context, boolean isBounded) {
        try {
            OperatorCoordinator.Context job = coordinatorContext(context);
            CheckpointCoordinator checkpoints = job.getCheckpointCoordinator();
            if (checkpoints == null || !checkpoints.isPeriodicCheckpointingConfigured()) {
                return Obstacles.withoutCheckpoints(
                        "the job takes no checkpoints; enable checkpointing, which needs streaming mode");
            }
            Object plans = read(checkpoints, "checkpointPlanCalculator");
            if (isBounded && !(Boolean) read(plans, "allowCheckpointsAfterTasksFinished")) {
                return Obstacles.withoutCheckpoints("the job's checkpoints end with its first task;"
                        + " enable execution.checkpointing.checkpoints-after-tasks-finish");
            }
            List<JobVertex> vertices = ((List<?>) read(plans, "jobVerticesInTopologyOrder"))
                    .stream()
                            .map(vertex -> ((ExecutionJobVertex) vertex).getJobVertex())
                            .toList();
            return findObstacles(job, vertices, (Boolean) read(checkpoints, "unalignedCheckpointsEnabled"));
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            return Obstacles.withoutCheckpoints("the job cannot be inspected (" + e
                    + "); use a connector release that supports this Flink version");
        }
    }

    private static Obstacles findObstacles(
            OperatorCoordinator.Context job, List<JobVertex> vertices, boolean isUnaligned) {
        ClassLoader loader = job.getUserCodeClassloader();
        JobVertex source = vertices.stream()
                .filter(vertex -> vertex.getOperatorIDs().stream()
                        .anyMatch(ids -> ids.getGeneratedOperatorID().equals(job.getOperatorId())))
                .findFirst()
                .orElseThrow();
        String toOrder = untilExchange(source)
                .flatMap(vertex -> findUnflushedEvents(vertex, isUnaligned, loader).stream())
                .findFirst()
                .orElse(null);
        String toMove = null;
        if (isUnaligned) {
            toMove = UNALIGNED;
        } else if (vertices.stream().anyMatch(vertex -> assignsWatermarks(vertex, loader))) {
            toMove = "the job assigns watermarks after a source, where a handover cannot hold them back;"
                    + " pass the WatermarkStrategy to fromSource, or enable scan.per-segment-watermarks";
        }
        return new Obstacles(toOrder, toMove, true);
    }

    /** Returns the tasks that an event passes before it meets the events of all other subtasks. */
    private static Stream<JobVertex> untilExchange(JobVertex vertex) {
        return Stream.concat(
                Stream.of(vertex),
                vertex.getProducedDataSets().stream()
                        .flatMap(output -> output.getConsumers().stream())
                        .filter(edge -> edge.getDistributionPattern() == DistributionPattern.POINTWISE)
                        .flatMap(edge -> untilExchange(edge.getTarget())));
    }

    /** Returns why a checkpoint barrier can overtake events in a task or in its outputs. */
    private static Optional<String> findUnflushedEvents(JobVertex vertex, boolean isUnaligned, ClassLoader loader) {
        if (isUnaligned
                && new StreamConfig(vertex.getConfiguration())
                        .getVertexNonChainedOutputs(loader).stream()
                                .anyMatch(NonChainedOutput::supportsUnalignedCheckpoints)) {
            return Optional.of(UNALIGNED);
        }
        return operators(vertex, loader).anyMatch(operator -> isOrderedAsync(operator, loader))
                ? Optional.of("an ordered asynchronous operator keeps its events across checkpoints;"
                        + " partition the events by their routing key before it")
                : Optional.empty();
    }

    private static boolean isOrderedAsync(StreamConfig operator, ClassLoader loader) {
        Class<?> factory = operator.getStreamOperatorFactoryClass(loader);
        try {
            return factory == AsyncWaitOperatorFactory.class
                    && read(operator.getStreamOperatorFactory(loader), "outputMode")
                            == AsyncDataStream.OutputMode.ORDERED;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.toString(), e);
        }
    }

    private static boolean assignsWatermarks(JobVertex vertex, ClassLoader loader) {
        return operators(vertex, loader)
                .map(operator -> operator.getStreamOperatorFactoryClass(loader))
                .anyMatch(factory -> factory != null && WATERMARK_ASSIGNERS.contains(factory.getSimpleName()));
    }

    private static Stream<StreamConfig> operators(JobVertex vertex, ClassLoader loader) {
        return new StreamConfig(vertex.getConfiguration())
                .getTransitiveChainedTaskConfigsWithSelf(loader).values().stream();
    }

    private static Object read(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }
}
