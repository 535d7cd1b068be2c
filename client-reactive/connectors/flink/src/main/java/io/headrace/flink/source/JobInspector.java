/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.flink.source.FlinkInternals.read;

import io.headrace.flink.source.HandoverPolicy.Idleness;
import io.headrace.flink.source.HandoverPolicy.KeyOrder;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.api.connector.source.SupportsSplitReassignmentOnRecovery;
import org.apache.flink.runtime.checkpoint.CheckpointCoordinator;
import org.apache.flink.runtime.execution.SuppressRestartsException;
import org.apache.flink.runtime.executiongraph.ExecutionJobVertex;
import org.apache.flink.runtime.jobgraph.DistributionPattern;
import org.apache.flink.runtime.jobgraph.JobVertex;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.runtime.source.coordinator.SourceCoordinatorContext;
import org.apache.flink.streaming.api.datastream.AsyncDataStream;
import org.apache.flink.streaming.api.graph.NonChainedOutput;
import org.apache.flink.streaming.api.graph.StreamConfig;
import org.apache.flink.streaming.api.operators.SourceOperatorFactory;
import org.apache.flink.streaming.api.operators.StreamOperatorFactory;
import org.apache.flink.streaming.api.operators.async.AsyncWaitOperatorFactory;
import org.apache.flink.streaming.runtime.partitioner.RebalancePartitioner;
import org.apache.flink.streaming.runtime.partitioner.RescalePartitioner;
import org.apache.flink.streaming.runtime.partitioner.ShufflePartitioner;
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

    private static final String ASSIGN_IN_SOURCE =
            "pass the WatermarkStrategy to fromSource, or enable scan.per-segment-watermarks";

    private static final String ROUND_ROBIN = "where it distributes events round-robin or at random;"
            + " apply keyBy on the routing key first, or give the next operator the source's parallelism";

    private static final String BATCH_SORT = "if it uses keyBy or sorts, because batch mode does not keep the order of"
            + " equal timestamps; run the bounded source in streaming mode";

    /** Part of the name of SQL's operator that aggregates windows before the exchange. */
    private static final String LOCAL_WINDOW_AGGREGATE = "LocalWindowAggregate";

    /**
     * The properties of a job. An obstacle is a reason with its remedy.
     *
     * @param orderObstacle why no checkpoint flushes a subtask's events, or null if any does
     * @param moveObstacle why a successor must not go to another subtask than those of its predecessors, or null if it may
     * @param assignsWatermarks whether an operator derives watermarks from the events of each subtask
     * @param reordering how Flink reorders a key's events after any source, with the remedy, or null if it does not
     */
    private record JobProperties(
            @Nullable String orderObstacle,
            @Nullable String moveObstacle,
            boolean hasCheckpoints,
            boolean buffersEvents,
            boolean assignsWatermarks,
            @Nullable String reordering,
            Idleness idleness) {

        static JobProperties withoutCheckpoints(
                String reason,
                boolean buffersEvents,
                boolean assignsWatermarks,
                @Nullable String reordering,
                Idleness idleness) {
            return new JobProperties(reason, reason, false, buffersEvents, assignsWatermarks, reordering, idleness);
        }
    }

    private JobInspector() {}

    /**
     * Checks that Flink will pass restored segments to the enumerator. It does so only if the outermost source asks for that.
     *
     * @throws SuppressRestartsException if the source is part of one that does not
     */
    static void checkEnclosingSource(SplitEnumeratorContext<?> context) {
        if (!(context instanceof SourceCoordinatorContext) || !reassignsSplits(context)) {
            throw new SuppressRestartsException(
                    new IllegalStateException("the Headrace source is part of another source, such"
                            + " as a HybridSource, in which it would skip the successors of restored segments; pass it to"
                            + " fromSource directly, and combine it with other sources by union"));
        }
    }

    private static boolean reassignsSplits(SplitEnumeratorContext<?> context) {
        try {
            Optional<Object> coordinator = FlinkInternals.sourceCoordinator(context);
            return coordinator.isEmpty()
                    || read(coordinator.get(), "source") instanceof SupportsSplitReassignmentOnRecovery;
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            LOG.warn("Cannot check with this Flink version whether the source is part of another source", e);
            return true;
        }
    }

    /**
     * Chooses the policy of a started enumerator, and logs how it limits the use of subtasks.
     *
     * @throws SuppressRestartsException if a parallel job needs key order, and has checkpoints that do not flush its
     *     events. Reading with fewer subtasks instead would let a production job fall behind unnoticed. Also if
     *     such a job has no checkpoints and a watermark operator, which needs the events of every subtask.
     */
    static HandoverPolicy choosePolicy(SplitEnumeratorContext<?> context, SourceSettings settings) {
        boolean isBounded = settings.end() != null;
        boolean isParallel = context.currentParallelism() > 1;
        JobProperties job = inspect(context, settings);
        if (job.assignsWatermarks()) {
            LOG.warn(
                    "Events can become late if a subtask reads several segments, and a subtask without segments holds back"
                            + " event time, because the job assigns watermarks after the source; {}",
                    ASSIGN_IN_SOURCE);
        }
        if (settings.keyOrder() && job.reordering() != null) {
            LOG.warn("The job loses key order after the source, {}{}", job.reordering(), OPT_OUT);
        }
        if (settings.keyOrder() && job.orderObstacle() != null) {
            if (isParallel && job.hasCheckpoints()) {
                throw new SuppressRestartsException(new IllegalStateException("with " + context.currentParallelism()
                        + " subtasks, a merge of segments could reorder the events of a routing key, because "
                        + job.orderObstacle() + OPT_OUT));
            }
            if (isParallel && job.assignsWatermarks()) {
                throw new SuppressRestartsException(new IllegalStateException("one of " + context.currentParallelism()
                        + " subtasks must read the segments that can merge, because " + job.orderObstacle()
                        + ". The watermark operator after the source would then stop event time or make events late; "
                        + ASSIGN_IN_SOURCE + OPT_OUT));
            }
            if (isParallel) {
                LOG.warn(
                        "The segments {} are read by one subtask, because {}{}",
                        isBounded ? "that share keys" : "of each stream",
                        job.orderObstacle(),
                        OPT_OUT);
            }
            return new HandoverPolicy(KeyOrder.BY_SUBTASK, false, job.buffersEvents(), job.idleness());
        }
        if (isParallel && job.moveObstacle() != null) {
            LOG.warn("The successors of a segment stay with its subtask, because {}", job.moveObstacle());
        }
        return new HandoverPolicy(
                settings.keyOrder() ? KeyOrder.BY_CHECKPOINT : KeyOrder.NONE,
                job.moveObstacle() == null,
                job.buffersEvents(),
                job.idleness());
    }

    private static JobProperties inspect(SplitEnumeratorContext<?> context, SourceSettings settings) {
        try {
            OperatorCoordinator.Context job = FlinkInternals.coordinatorContext(context);
            CheckpointCoordinator checkpoints = job.getCheckpointCoordinator();
            return checkpoints == null
                    ? JobProperties.withoutCheckpoints(
                            "batch mode has no checkpoints", false, false, BATCH_SORT, Idleness.PER_SUBTASK)
                    : inspectStreamingJob(job, checkpoints, settings);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            return JobProperties.withoutCheckpoints(
                    "the job cannot be inspected (" + e + "); use a connector release that supports this Flink version",
                    true,
                    false,
                    null,
                    Idleness.NEVER);
        }
    }

    private static JobProperties inspectStreamingJob(
            OperatorCoordinator.Context job, CheckpointCoordinator checkpoints, SourceSettings settings)
            throws ReflectiveOperationException {
        ClassLoader loader = job.getUserCodeClassloader();
        Object plans = read(checkpoints, "checkpointPlanCalculator");
        List<JobVertex> vertices = FlinkInternals.vertices(checkpoints).stream()
                .map(ExecutionJobVertex::getJobVertex)
                .toList();
        JobVertex source = vertices.stream()
                .filter(vertex -> vertex.getOperatorIDs().stream()
                        .anyMatch(ids -> ids.getGeneratedOperatorID().equals(job.getOperatorId())))
                .findFirst()
                .orElseThrow();
        List<JobVertex> upstream = untilExchange(source).toList();
        Idleness idleness = chooseIdleness(job, vertices, upstream, settings);
        boolean buffersEvents = upstream.stream()
                .flatMap(vertex -> operators(vertex, loader))
                .anyMatch(operator -> String.valueOf(operator.getOperatorName()).contains(LOCAL_WINDOW_AGGREGATE));
        boolean assignsWatermarks = upstream.stream().anyMatch(vertex -> assignsWatermarks(vertex, loader));
        String reordering = upstream.stream().anyMatch(vertex -> ignoresKeys(vertex, loader)) ? ROUND_ROBIN : null;
        if (!checkpoints.isPeriodicCheckpointingConfigured()) {
            return JobProperties.withoutCheckpoints(
                    "the job takes no checkpoints; enable checkpointing",
                    buffersEvents,
                    assignsWatermarks,
                    reordering,
                    idleness);
        }
        if (settings.end() != null && !(Boolean) read(plans, "allowCheckpointsAfterTasksFinished")) {
            return JobProperties.withoutCheckpoints(
                    "the job's checkpoints end with its first task;"
                            + " enable execution.checkpointing.checkpoints-after-tasks-finish",
                    buffersEvents,
                    assignsWatermarks,
                    reordering,
                    idleness);
        }
        boolean isUnaligned = (Boolean) read(checkpoints, "unalignedCheckpointsEnabled");
        String moveObstacle = null;
        if (isUnaligned) {
            moveObstacle = UNALIGNED;
        } else if (vertices.stream().anyMatch(vertex -> assignsWatermarks(vertex, loader))) {
            moveObstacle = "the job assigns watermarks after a source, where a handover cannot hold them back; "
                    + ASSIGN_IN_SOURCE;
        }
        return new JobProperties(
                findOrderObstacle(upstream, isUnaligned, loader),
                moveObstacle,
                true,
                buffersEvents,
                assignsWatermarks,
                reordering,
                idleness);
    }

    private static Idleness chooseIdleness(
            OperatorCoordinator.Context job,
            List<JobVertex> vertices,
            List<JobVertex> upstream,
            SourceSettings settings) {
        ClassLoader loader = job.getUserCodeClassloader();
        Optional<String> finishing = meetingVertices(upstream.get(0), vertices).stream()
                .flatMap(vertex -> sources(vertex, loader))
                .filter(source -> !source.getOperatorID().equals(job.getOperatorId()) && mayFinish(source, loader))
                .map(StreamConfig::getOperatorName)
                .findFirst();
        if (finishing.isEmpty()) {
            return job.currentParallelism() > 1 && upstream.stream().anyMatch(vertex -> hasFanIn(vertex, loader))
                    ? Idleness.PER_SOURCE
                    : Idleness.PER_SUBTASK;
        }
        if (settings.end() != null) {
            return Idleness.AT_END;
        }
        LOG.warn(
                "The source holds back event time even if all its segments are idle, because it meets '{}', which can finish."
                        + " Flink would then treat all later events as late. To let the source become idle, make that input unbounded",
                finishing.get());
        return settings.streams().isEmpty() ? Idleness.NEVER : Idleness.AT_END;
    }

    /**
     * Returns the vertices that feed an operator which the source also feeds.
     *
     * @param vertices all vertices, in topological order
     */
    private static Set<JobVertex> meetingVertices(JobVertex source, List<JobVertex> vertices) {
        Set<JobVertex> found = new LinkedHashSet<>(Set.of(source));
        for (JobVertex vertex : vertices) {
            if (producers(vertex).anyMatch(found::contains)) {
                found.add(vertex);
            }
        }
        for (int i = vertices.size() - 1; i >= 0; i--) {
            if (found.contains(vertices.get(i))) {
                producers(vertices.get(i)).forEach(found::add);
            }
        }
        return found;
    }

    private static Stream<JobVertex> producers(JobVertex vertex) {
        return vertex.getInputs().stream().map(edge -> edge.getSource().getProducer());
    }

    /** Returns the sources of a task. One with several inputs can have some of them in its chain. */
    private static Stream<StreamConfig> sources(JobVertex vertex, ClassLoader loader) {
        List<StreamConfig> sources = operators(vertex, loader)
                .filter(operator -> SourceOperatorFactory.class.equals(operator.getStreamOperatorFactoryClass(loader)))
                .toList();
        return sources.isEmpty() && vertex.isInputVertex()
                ? Stream.of(new StreamConfig(vertex.getConfiguration()))
                : sources.stream();
    }

    /** The job graph does not say whether a legacy source function, such as that of SQL's {@code VALUES}, is bounded. */
    private static boolean mayFinish(StreamConfig source, ClassLoader loader) {
        StreamOperatorFactory<?> factory = source.getStreamOperatorFactory(loader);
        return !(factory instanceof SourceOperatorFactory<?> declared)
                || declared.getBoundedness() == Boundedness.BOUNDED;
    }

    /** Returns whether a subtask of a vertex has several inputs. */
    private static boolean hasFanIn(JobVertex vertex, ClassLoader loader) {
        return vertex.getInputs().size() + sources(vertex, loader).count() > 1
                || producers(vertex).anyMatch(producer -> producer.getParallelism() > vertex.getParallelism());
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

    /** Returns why a checkpoint barrier can overtake events in one of the tasks or in its outputs, or null. */
    private static @Nullable String findOrderObstacle(List<JobVertex> vertices, boolean isUnaligned, ClassLoader loader)
            throws ReflectiveOperationException {
        for (JobVertex vertex : vertices) {
            List<NonChainedOutput> outputs =
                    new StreamConfig(vertex.getConfiguration()).getVertexNonChainedOutputs(loader);
            if (isUnaligned && outputs.stream().anyMatch(NonChainedOutput::supportsUnalignedCheckpoints)) {
                return UNALIGNED;
            }
            for (StreamConfig operator : operators(vertex, loader).toList()) {
                if (isOrderedAsync(operator, loader)) {
                    return "the asynchronous operator '" + operator.getOperatorName() + "' keeps its events across"
                            + " checkpoints; partition them by routing key before it, with keyBy or the LOOKUP hint 'shuffle'";
                }
            }
        }
        return null;
    }

    /** Returns whether a task sends the events of one key to several subtasks, as Flink does if the parallelism changes. */
    private static boolean ignoresKeys(JobVertex vertex, ClassLoader loader) {
        return new StreamConfig(vertex.getConfiguration())
                .getVertexNonChainedOutputs(loader).stream()
                        .anyMatch(output -> output.getPartitioner() instanceof RescalePartitioner
                                ? output.getConsumerParallelism() > vertex.getParallelism()
                                : output.getConsumerParallelism() > 1
                                        && (output.getPartitioner() instanceof RebalancePartitioner
                                                || output.getPartitioner() instanceof ShufflePartitioner));
    }

    private static boolean isOrderedAsync(StreamConfig operator, ClassLoader loader)
            throws ReflectiveOperationException {
        Class<?> factory = operator.getStreamOperatorFactoryClass(loader);
        return factory == AsyncWaitOperatorFactory.class
                && read(operator.getStreamOperatorFactory(loader), "outputMode") == AsyncDataStream.OutputMode.ORDERED;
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
}
