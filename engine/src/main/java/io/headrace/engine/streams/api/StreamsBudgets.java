/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.partition.NodeBudget;

/**
 * The heap budgets that the {@code streams} partitions on a node share, in bytes.
 *
 * @param state the heap for scopes, streams, reader groups, tables and open transactions
 * @param outcomes the heap for the outcomes of completed transactions
 */
public record StreamsBudgets(NodeBudget state, NodeBudget outcomes) {
    /** Creates budgets with {@code stateBytes}, at least 1, for the state and another quarter of that for outcomes. */
    public static StreamsBudgets of(long stateBytes) {
        return new StreamsBudgets(new NodeBudget(stateBytes), new NodeBudget(Math.max(1, stateBytes / 4)));
    }
}
