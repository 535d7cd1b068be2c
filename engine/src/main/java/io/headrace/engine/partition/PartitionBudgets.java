/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

/**
 * The budgets that all partitions on a node share, in bytes.
 *
 * @param tailCache memory for the newest frames
 * @param readCache memory for older frames read back from the log
 * @param replay the log that other nodes have to replay if this node fails; a partition at its limit takes a checkpoint
 * @param changedRows heap for changed rows; a partition at its limit writes them to the local disk
 */
public record PartitionBudgets(NodeBudget tailCache, NodeBudget readCache, NodeBudget replay, NodeBudget changedRows) {
    /** Applies only the per-partition limits in {@link PartitionOptions}. */
    public static final PartitionBudgets UNLIMITED = new PartitionBudgets(
            NodeBudget.UNLIMITED, NodeBudget.UNLIMITED, NodeBudget.UNLIMITED, NodeBudget.UNLIMITED);
}
