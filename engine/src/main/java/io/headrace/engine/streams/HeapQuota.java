/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamsBudgets;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the heap usage of the state that cannot be evicted, which excludes idle streams. The limit applies to all of a
 * node's partitions together. At 80% of the limit, new resources
 * are rejected; at the limit, existing resources cannot grow. Commands that free memory are always executed, and work
 * in progress is completed.
 *
 * <p>Each scope is charged in full for its own state, and in part for that of the others. A scope that has reached the limit therefore
 * leaves room for the others, which can exceed the limit by an eighth.
 */
final class HeapQuota {
    private static final Logger LOG = LoggerFactory.getLogger(HeapQuota.class);
    private static final long WARNING_INTERVAL_MILLIS = 3_600_000;
    private static final double HISTORY_LIMIT = 0.7;
    private static final double AUTO_SCALING_LIMIT = 0.95;

    /** Below the creation limit, so that one full scope does not prevent creation in another. */
    private static final double WEIGHT_OF_OTHER_SCOPES = 0.75;

    private final ResidentUsage usage;
    private final int partition;
    private final NodeBudget budget;
    private final NodeBudget.Share stateShare;
    private final NodeBudget.Share outcomeShare;
    private final long creationLimit;
    private final long growthLimit;
    private long nextWarning;

    HeapQuota(ResidentUsage usage, int partition, StreamsBudgets budgets) {
        this.usage = usage;
        this.partition = partition;
        this.budget = budgets.state();
        this.stateShare = budget.newShare();
        this.outcomeShare = budgets.outcomes().newShare();
        this.growthLimit = budget.capacity();
        this.creationLimit = growthLimit / 5 * 4;
    }

    /** Makes this partition's usage visible to the node's other partitions. */
    void report(long outcomeBytes) {
        stateShare.setUsed(usage.bytes());
        outcomeShare.setUsed(outcomeBytes);
    }

    void close() {
        stateShare.close();
        outcomeShare.close();
    }

    private long usedBytes() {
        stateShare.setUsed(usage.bytes());
        return budget.used();
    }

    private long chargedBytes(String scope) {
        long total = usedBytes();
        long own = usage.bytes(scope);
        return total - growthLimit >= growthLimit / 8 ? total : own + (long) (WEIGHT_OF_OTHER_SCOPES * (total - own));
    }

    /** Returns whether another scope, stream, reader group or table may be created. */
    boolean allowsCreation(String scope) {
        return chargedBytes(scope) < creationLimit;
    }

    /** Returns whether streams may keep more truncated epochs than the minimum. These yield before creation is blocked. */
    boolean allowsHistory() {
        return utilization() < HISTORY_LIMIT;
    }

    /** Returns whether streams may scale automatically. This stops early, so that it cannot block transactions. */
    boolean allowsAutoScaling(String scope) {
        return chargedBytes(scope) < AUTO_SCALING_LIMIT * growthLimit && usedBytes() - growthLimit < growthLimit / 16;
    }

    /** Returns whether existing streams, reader groups and tables may grow. */
    boolean allowsGrowth(String scope) {
        return chargedBytes(scope) < growthLimit;
    }

    /**
     * Returns whether a row may replace {@code previous}, which is null for an insert. A replacement of equal or smaller
     * size is always allowed.
     */
    boolean allows(Row next, @Nullable Row previous) {
        return allowsGrowth(Row.scopeOf(next))
                || (previous != null && StateSizeEstimator.estimate(next) <= StateSizeEstimator.estimate(previous));
    }

    /** Creates the reply for a rejected command, and logs a warning at most once per hour. */
    Failed rejection(long now) {
        String message =
                "metadata heap quota exceeded: reader groups, tables, transactions and busy or very large streams use "
                        + mib(usedBytes()) + " (creation limit " + mib(creationLimit) + ", growth limit "
                        + mib(growthLimit)
                        + "); delete unused resources or increase the server's heap size";
        if (now >= nextWarning) {
            nextWarning = now + WARNING_INTERVAL_MILLIS;
            LOG.warn("Partition streams-{} is rejecting requests: {}", partition, message);
        }
        return new Failed(Code.RESOURCE_EXHAUSTED, message);
    }

    private static String mib(long bytes) {
        return (bytes >> 20) + " MiB";
    }

    /** Returns the heap available for transaction outcomes: at most a quarter of the remaining quota. */
    long outcomeBytes() {
        return Math.min(outcomeShare.limit(), Math.max(0, growthLimit - usedBytes()) / 4);
    }

    /** Returns the heap usage as a fraction of the limit. */
    double utilization() {
        return (double) usedBytes() / growthLimit;
    }

    long limitBytes() {
        return growthLimit;
    }
}
