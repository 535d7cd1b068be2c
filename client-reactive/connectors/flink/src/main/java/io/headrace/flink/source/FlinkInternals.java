/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.runtime.checkpoint.CheckpointCoordinator;
import org.apache.flink.runtime.executiongraph.ExecutionJobVertex;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinatorHolder;

/** Accesses the private members of Flink's classes in the JobManager. */
final class FlinkInternals {

    private FlinkInternals() {}

    /** Returns the coordinator context of a started enumerator. */
    static OperatorCoordinator.Context coordinatorContext(SplitEnumeratorContext<?> context)
            throws ReflectiveOperationException {
        return (OperatorCoordinator.Context)
                method(context, "getCoordinatorContext").invoke(context);
    }

    /** Returns the vertices of a streaming job, in topological order. */
    static List<ExecutionJobVertex> vertices(CheckpointCoordinator checkpoints) throws ReflectiveOperationException {
        return ((List<?>) read(read(checkpoints, "checkpointPlanCalculator"), "jobVerticesInTopologyOrder"))
                .stream().map(ExecutionJobVertex.class::cast).toList();
    }

    /** Returns the coordinator that runs a started enumerator. Empty in batch mode, or if a global failover is replacing it. */
    static Optional<Object> sourceCoordinator(SplitEnumeratorContext<?> context) throws ReflectiveOperationException {
        OperatorCoordinator.Context job = coordinatorContext(context);
        CheckpointCoordinator checkpoints = job.getCheckpointCoordinator();
        if (checkpoints == null) {
            return Optional.empty();
        }
        OperatorCoordinatorHolder holder = vertices(checkpoints).stream()
                .flatMap(vertex -> vertex.getOperatorCoordinators().stream())
                .filter(candidate -> candidate.operatorId().equals(job.getOperatorId()))
                .findFirst()
                .orElseThrow();
        // The public getter would wait for a failover, which waits for this thread.
        Object coordinator = read(read(holder.coordinator(), "coordinator"), "internalCoordinator");
        return coordinator != null && context.equals(read(coordinator, "context"))
                ? Optional.of(coordinator)
                : Optional.empty();
    }

    static Object read(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    static Method method(Object owner, String name, Class<?>... parameters) throws ReflectiveOperationException {
        Method method = owner.getClass().getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }
}
