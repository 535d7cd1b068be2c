/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.partition.NodeBudget;

/**
 * The heap that a node's {@code streams} partitions share, in bytes.
 *
 * @param state the limit for scopes, reader groups, tables and the streams that cannot be evicted
 * @param outcomes the limit for the outcomes of completed transactions
 * @param cache the limit above which idle streams are evicted
 */
public record StreamsBudgets(NodeBudget state, NodeBudget outcomes, NodeBudget cache) {

    /** Creates budgets in which outcomes may take a further quarter of {@code stateBytes}, and idle streams an eighth. */
    public static StreamsBudgets of(long stateBytes) {
        return of(stateBytes, Math.max(1, stateBytes / 8));
    }

    /** Like {@link #of(long)}, with an explicit cache size. */
    public static StreamsBudgets of(long stateBytes, long cacheBytes) {
        return new StreamsBudgets(
                new NodeBudget(stateBytes), new NodeBudget(Math.max(1, stateBytes / 4)), new NodeBudget(cacheBytes));
    }
}
