/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the total memory held by a node's partitions, in fixed-size units. Each partition has some reserved units; the
 * rest are shared on a first-come, first-served basis. A partition that is denied a unit evicts its oldest one instead.
 * Partitions above their fair share release units when others are denied.
 *
 * <p>Thread-safe: partitions share only counters.
 */
public final class MemoryBudget {

    /** A budget without shared units. */
    public static final MemoryBudget NONE = new MemoryBudget(0, 0, 1);

    private final int reserved;
    private final int fairShare;
    private final AtomicInteger available;
    private final AtomicInteger denials = new AtomicInteger();

    /**
     * Creates a budget.
     *
     * @param reserved the units reserved for each partition, at least 0
     * @param units the total for all partitions; raised to the sum of the reserved units if lower
     * @param partitions the number of partitions, at least 1
     */
    public MemoryBudget(int reserved, long units, int partitions) {
        long shared = Math.max(0, units - (long) partitions * reserved);
        this.reserved = reserved;
        this.available = new AtomicInteger(Math.toIntExact(shared));
        this.fairShare = reserved + Math.toIntExact(shared / partitions);
    }

    /**
     * Acquires one unit for a partition that currently holds {@code held} units. Returns false if none is available.
     */
    public boolean tryAcquire(int held) {
        if (held < reserved) {
            return true;
        }
        if (available.getAndUpdate(count -> Math.max(0, count - 1)) > 0) {
            return true;
        }
        if (held < fairShare) {
            denials.incrementAndGet();
        }
        return false;
    }

    /** Releases one unit from a partition that currently holds {@code held} units. */
    public void release(int held) {
        if (held > reserved) {
            available.incrementAndGet();
        }
    }

    /** Returns the number of requests denied to partitions below their fair share. */
    public int denials() {
        return denials.get();
    }

    /** Returns the number of units that a partition may keep under contention. */
    public int fairShare() {
        return fairShare;
    }
}
