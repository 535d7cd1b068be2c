/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.flink.source.FlinkInternals.read;

import io.headrace.flink.source.HandoverPolicy.Idleness;
import io.headrace.flink.source.HandoverPolicy.KeyOrder;
import java.util.Optional;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.api.connector.source.SupportsSplitReassignmentOnRecovery;
import org.apache.flink.runtime.checkpoint.CheckpointCoordinator;
import org.apache.flink.runtime.execution.SuppressRestartsException;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.runtime.source.coordinator.SourceCoordinatorContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Derives the {@link HandoverPolicy} from the properties of a job. The source API lacks them, so this class uses Flink internals. */
final class JobInspector {
    private static final Logger LOG = LoggerFactory.getLogger(JobInspector.class);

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
                String reason, boolean buffersEvents, @Nullable String reordering, Idleness idleness) {
            return new JobProperties(reason, reason, false, buffersEvents, false, reordering, idleness);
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
        boolean discoversStreams = !isBounded
                && settings.streams().isEmpty()
                && !settings.discoveryInterval().isZero();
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
            return new HandoverPolicy(
                    KeyOrder.BY_SUBTASK, false, job.buffersEvents(), job.idleness(), discoversStreams);
        }
        if (isParallel && job.moveObstacle() != null) {
            LOG.warn("The successors of a segment stay with its subtask, because {}", job.moveObstacle());
        }
        return new HandoverPolicy(
                settings.keyOrder() ? KeyOrder.BY_CHECKPOINT : KeyOrder.NONE,
                job.moveObstacle() == null,
                job.buffersEvents(),
                job.idleness(),
                discoversStreams);
    }

    private static JobProperties inspect(SplitEnumeratorContext<?> context, SourceSettings settings) {
        try {
            OperatorCoordinator.Context job = FlinkInternals.coordinatorContext(context);
            CheckpointCoordinator checkpoints = job.getCheckpointCoordinator();
            return checkpoints == null
                    ? JobProperties.withoutCheckpoints(
                            "batch mode has no checkpoints", false, BATCH_SORT, Idleness.PER_SUBTASK)
                    : inspectStreamingJob(job, checkpoints, settings);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            return JobProperties.withoutCheckpoints(
                    "the job cannot be inspected (" + e + "); use a connector release that supports this Flink version",
                    true,
                    null,
                    Idleness.AT_END);
        }
    }

    private static JobProperties inspectStreamingJob(
            OperatorCoordinator.Context job, CheckpointCoordinator checkpoints, SourceSettings settings)
            throws ReflectiveOperationException {
        JobTopology topology = new JobTopology(job, FlinkInternals.vertices(checkpoints));
        String checkpointObstacle = findCheckpointObstacle(checkpoints, settings);
        boolean isUnaligned = (Boolean) read(checkpoints, "unalignedCheckpointsEnabled");
        return new JobProperties(
                checkpointObstacle == null ? findOrderObstacle(topology, isUnaligned) : checkpointObstacle,
                checkpointObstacle == null ? findMoveObstacle(topology, isUnaligned) : checkpointObstacle,
                checkpointObstacle == null,
                topology.buffersEvents(),
                topology.assignsWatermarksBeforeExchange(),
                topology.ignoresKeys() ? ROUND_ROBIN : null,
                chooseIdleness(topology, job.currentParallelism() > 1, settings));
    }

    private static @Nullable String findCheckpointObstacle(CheckpointCoordinator checkpoints, SourceSettings settings)
            throws ReflectiveOperationException {
        if (!checkpoints.isPeriodicCheckpointingConfigured()) {
            return "the job takes no checkpoints; enable checkpointing";
        }
        if (settings.end() != null
                && !(Boolean)
                        read(read(checkpoints, "checkpointPlanCalculator"), "allowCheckpointsAfterTasksFinished")) {
            return "the job's checkpoints end with its first task;"
                    + " enable execution.checkpointing.checkpoints-after-tasks-finish";
        }
        return null;
    }

    /** Returns why a checkpoint barrier can overtake events before they are partitioned by key, or null. */
    private static @Nullable String findOrderObstacle(JobTopology topology, boolean isUnaligned)
            throws ReflectiveOperationException {
        if (isUnaligned && topology.supportsUnalignedCheckpoints()) {
            return UNALIGNED;
        }
        return topology.findOrderedAsyncOperator()
                .map(
                        name -> "the asynchronous operator '" + name + "' keeps its events across"
                                + " checkpoints; partition them by routing key before it, with keyBy or the LOOKUP hint 'shuffle'")
                .orElse(null);
    }

    private static @Nullable String findMoveObstacle(JobTopology topology, boolean isUnaligned) {
        if (isUnaligned) {
            return UNALIGNED;
        }
        return topology.assignsWatermarksAnywhere()
                ? "the job assigns watermarks after a source, where a handover cannot hold them back; "
                        + ASSIGN_IN_SOURCE
                : null;
    }

    private static Idleness chooseIdleness(JobTopology topology, boolean isParallel, SourceSettings settings) {
        Optional<String> finishing = topology.findFinishingInput();
        if (finishing.isEmpty()) {
            return isParallel && topology.hasFanIn() ? Idleness.PER_SOURCE : Idleness.PER_SUBTASK;
        }
        if (settings.end() == null) {
            LOG.warn(
                    "The source holds back event time even if all its segments are idle, because it meets '{}', which can finish."
                            + " Flink would then treat all later events as late. To let the source become idle, make that input unbounded",
                    finishing.get());
        }
        return Idleness.AT_END;
    }
}
