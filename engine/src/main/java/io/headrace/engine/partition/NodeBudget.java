/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.codecs.flow.LeakHooks;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An amount of a resource, usually bytes of memory, that the partitions open on a node share. Nothing is reserved, so
 * a partition that is idle or owned by another node takes nothing from the others.
 *
 * <p>Each partition reports its usage to a {@link Share} and enforces the resulting limit itself. The total can
 * therefore exceed the capacity until the largest users have reacted, typically on their next tick.
 *
 * <p>Thread-safe: partitions share only counters.
 */
public final class NodeBudget {
    /** A budget that leaves each partition with only its own maximum. */
    public static final NodeBudget UNLIMITED = new NodeBudget(Long.MAX_VALUE);

    /** A partition leaves an eighth of the capacity available to it unused, so that others can grow. */
    private static final int HEADROOM_DIVISOR = 8;

    private final long capacity;
    private final AtomicLong total = new AtomicLong();

    /** Number of shares with nonzero usage. */
    private final AtomicInteger users = new AtomicInteger();

    /**
     * Creates a budget.
     *
     * @param capacity the total for all partitions, at least 1
     */
    public NodeBudget(long capacity) {
        if (capacity < 1) {
            throw new IllegalArgumentException("capacity must be at least 1, got " + capacity);
        }
        this.capacity = capacity;
        LeakHooks.budgetCreated(total::get);
    }

    /** Returns the total that all partitions together may use. */
    public long capacity() {
        return capacity;
    }

    /** Returns the total usage that the partitions have reported. */
    public long used() {
        return total.get();
    }

    /** Creates a share for a partition that may use the whole budget. */
    public Share newShare() {
        return new Share(capacity);
    }

    /** Creates a share for a partition that may use at most {@code max}, however much is free. */
    public Share newShare(long max) {
        return new Share(max);
    }

    /** One partition's part of the budget. Confined to the partition's event loop. */
    public final class Share {
        private final long max;
        private long used;
        private boolean closed;

        private Share(long max) {
            this.max = max;
        }

        /** Reports the partition's current usage, which may exceed its limit. Ignored after {@link #close}. */
        public void setUsed(long amount) {
            if (amount == used || closed) {
                return;
            }
            total.addAndGet(amount - used);
            if (used == 0 || amount == 0) {
                users.addAndGet(amount == 0 ? -1 : 1);
            }
            used = amount;
        }

        /**
         * Returns the limit for a resource that the partition can give back, such as a cache: most of what the other
         * partitions leave, and at least an equal part. A partition that grows into the headroom lowers the limits of
         * the larger ones, so busy partitions converge on equal amounts, however many others use only a little.
         */
        public long limit() {
            long available = Math.max(0, capacity - (total.get() - used));
            long equalPart = capacity / (users.get() + (used == 0 ? 1 : 0));
            return Math.min(max, Math.max(1, Math.max(equalPart, available - available / HEADROOM_DIVISOR)));
        }

        /** Returns how much more the partition may take of a resource that cannot be reclaimed from the others. */
        public long remaining() {
            return Math.max(0, Math.min(max - used, capacity - total.get()));
        }

        /** Returns the partition's usage to the budget. Idempotent. */
        public void close() {
            setUsed(0);
            closed = true;
        }
    }
}
