/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.PoolArenaMetric;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Verifies that simulations release all buffers. Allocations are counted exactly, so the sampling leak detector can
 * stay disabled.
 */
public final class SimulationRunner {
    private SimulationRunner() {}

    /** Calls {@link Seeds#run} with a leak check for each seed. */
    public static Seeds run(int fixed, int fresh, LongConsumer simulation) {
        return Seeds.run(fixed, fresh, seed -> runWithLeakCheck(() -> simulation.accept(seed)));
    }

    /** Runs a simulation with the leak detector disabled, and verifies that all buffers were released. */
    public static void runWithLeakCheck(Runnable simulation) {
        ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        try {
            long before = activeAllocations();
            simulation.run();
            long leaked = activeAllocations() - before;
            if (leaked != 0) {
                throw new AssertionError(leaked + " buffers leaked");
            }
        } finally {
            ResourceLeakDetector.setLevel(level);
        }
    }

    private static long activeAllocations() {
        var metric = PooledByteBufAllocator.DEFAULT.metric();
        return Stream.concat(metric.directArenas().stream(), metric.heapArenas().stream())
                .mapToLong(PoolArenaMetric::numActiveAllocations)
                .sum();
    }
}
