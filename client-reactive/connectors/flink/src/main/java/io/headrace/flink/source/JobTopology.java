/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.flink.source.FlinkInternals.read;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.runtime.executiongraph.ExecutionJobVertex;
import org.apache.flink.runtime.jobgraph.DistributionPattern;
import org.apache.flink.runtime.jobgraph.JobVertex;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.streaming.api.datastream.AsyncDataStream;
import org.apache.flink.streaming.api.graph.NonChainedOutput;
import org.apache.flink.streaming.api.graph.StreamConfig;
import org.apache.flink.streaming.api.operators.SourceOperatorFactory;
import org.apache.flink.streaming.api.operators.StreamOperatorFactory;
import org.apache.flink.streaming.api.operators.async.AsyncWaitOperatorFactory;
import org.apache.flink.streaming.runtime.partitioner.RebalancePartitioner;
import org.apache.flink.streaming.runtime.partitioner.RescalePartitioner;
import org.apache.flink.streaming.runtime.partitioner.ShufflePartitioner;

/** Describes the operators of a streaming job, as seen from one of its sources. */
final class JobTopology {

    /** The operators of {@code assignTimestampsAndWatermarks}, and of a {@code WATERMARK} clause that is not evaluated per segment. */
    private static final Set<String> WATERMARK_ASSIGNERS =
            Set.of("TimestampsAndWatermarksOperatorFactory", "WatermarkAssignerOperatorFactory");

    /** Part of the name of SQL's operator that aggregates windows before the exchange. */
    private static final String LOCAL_WINDOW_AGGREGATE = "LocalWindowAggregate";

    private final ClassLoader loader;
    private final OperatorID source;

    /** In topological order. */
    private final List<JobVertex> vertices;

    /** The tasks that an event passes before it meets the events of all other subtasks, starting with the source's. */
    private final List<JobVertex> beforeExchange;

    JobTopology(OperatorCoordinator.Context job, List<ExecutionJobVertex> jobVertices) {
        loader = job.getUserCodeClassloader();
        source = job.getOperatorId();
        vertices = jobVertices.stream().map(ExecutionJobVertex::getJobVertex).toList();
        beforeExchange = vertices.stream()
                .filter(vertex -> vertex.getOperatorIDs().stream()
                        .anyMatch(ids -> ids.getGeneratedOperatorID().equals(job.getOperatorId())))
                .findFirst()
                .map(vertex -> untilExchange(vertex).toList())
                .orElseThrow();
    }

    private static Stream<JobVertex> untilExchange(JobVertex vertex) {
        return Stream.concat(
                Stream.of(vertex),
                vertex.getProducedDataSets().stream()
                        .flatMap(output -> output.getConsumers().stream())
                        .filter(edge -> edge.getDistributionPattern() == DistributionPattern.POINTWISE)
                        .flatMap(edge -> untilExchange(edge.getTarget())));
    }

    /** See {@link HandoverPolicy#buffersEvents}. */
    boolean buffersEvents() {
        return beforeExchange.stream()
                .flatMap(this::operators)
                .anyMatch(operator -> String.valueOf(operator.getOperatorName()).contains(LOCAL_WINDOW_AGGREGATE));
    }

    boolean assignsWatermarksBeforeExchange() {
        return assignsWatermarks(beforeExchange);
    }

    boolean assignsWatermarksAnywhere() {
        return assignsWatermarks(vertices);
    }

    private boolean assignsWatermarks(List<JobVertex> tasks) {
        return tasks.stream()
                .flatMap(this::operators)
                .map(operator -> operator.getStreamOperatorFactoryClass(loader))
                .anyMatch(factory -> factory != null && WATERMARK_ASSIGNERS.contains(factory.getSimpleName()));
    }

    /** Returns whether a task sends the events of one key to several subtasks, as Flink does if the parallelism changes. */
    boolean ignoresKeys() {
        return beforeExchange.stream()
                .anyMatch(vertex -> outputs(vertex)
                        .anyMatch(output -> output.getPartitioner() instanceof RescalePartitioner
                                ? output.getConsumerParallelism() > vertex.getParallelism()
                                : output.getConsumerParallelism() > 1
                                        && (output.getPartitioner() instanceof RebalancePartitioner
                                                || output.getPartitioner() instanceof ShufflePartitioner)));
    }

    /** Returns whether the barrier of an unaligned checkpoint can overtake events up to and in the first exchange. */
    boolean supportsUnalignedCheckpoints() {
        return beforeExchange.stream().flatMap(this::outputs).anyMatch(NonChainedOutput::supportsUnalignedCheckpoints);
    }

    /** Returns the name of an ordered asynchronous operator before the first exchange. */
    Optional<String> findOrderedAsyncOperator() throws ReflectiveOperationException {
        for (StreamConfig operator :
                beforeExchange.stream().flatMap(this::operators).toList()) {
            Class<?> factory = operator.getStreamOperatorFactoryClass(loader);
            if (factory == AsyncWaitOperatorFactory.class
                    && read(operator.getStreamOperatorFactory(loader), "outputMode")
                            == AsyncDataStream.OutputMode.ORDERED) {
                return Optional.of(operator.getOperatorName());
            }
        }
        return Optional.empty();
    }

    /** Returns whether a subtask's events meet another input before the first exchange. */
    boolean hasFanIn() {
        return beforeExchange.stream()
                .anyMatch(vertex -> vertex.getInputs().size() + sources(vertex).count() > 1
                        || producers(vertex).anyMatch(producer -> producer.getParallelism() > vertex.getParallelism()));
    }

    /** Returns the name of another source that can finish, and that feeds an operator which this source also feeds. */
    Optional<String> findFinishingInput() {
        // The source's consumers, and then their producers, both transitively.
        Set<JobVertex> found = new LinkedHashSet<>(beforeExchange);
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
        return found.stream()
                .flatMap(this::sources)
                .filter(input -> !input.getOperatorID().equals(source) && mayFinish(input))
                .map(StreamConfig::getOperatorName)
                .findFirst();
    }

    /** The job graph does not say whether a legacy source function, such as that of SQL's {@code VALUES}, is bounded. */
    private boolean mayFinish(StreamConfig input) {
        StreamOperatorFactory<?> factory = input.getStreamOperatorFactory(loader);
        return !(factory instanceof SourceOperatorFactory<?> declared)
                || declared.getBoundedness() == Boundedness.BOUNDED;
    }

    /** Returns the sources of a task. One with several inputs can have some of them in its chain. */
    private Stream<StreamConfig> sources(JobVertex vertex) {
        List<StreamConfig> sources = operators(vertex)
                .filter(operator -> SourceOperatorFactory.class.equals(operator.getStreamOperatorFactoryClass(loader)))
                .toList();
        return sources.isEmpty() && vertex.isInputVertex()
                ? Stream.of(new StreamConfig(vertex.getConfiguration()))
                : sources.stream();
    }

    private static Stream<JobVertex> producers(JobVertex vertex) {
        return vertex.getInputs().stream().map(edge -> edge.getSource().getProducer());
    }

    private Stream<NonChainedOutput> outputs(JobVertex vertex) {
        return new StreamConfig(vertex.getConfiguration()).getVertexNonChainedOutputs(loader).stream();
    }

    private Stream<StreamConfig> operators(JobVertex vertex) {
        return new StreamConfig(vertex.getConfiguration())
                .getTransitiveChainedTaskConfigsWithSelf(loader).values().stream();
    }
}
