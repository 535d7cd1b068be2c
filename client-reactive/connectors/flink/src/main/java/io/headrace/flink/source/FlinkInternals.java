/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.runtime.checkpoint.CheckpointCoordinator;
import org.apache.flink.runtime.executiongraph.ExecutionJobVertex;
import org.apache.flink.runtime.operators.coordination.OperatorCoordinator;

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
