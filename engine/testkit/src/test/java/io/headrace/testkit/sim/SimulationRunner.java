/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.testkit.runner.TestTier;
import io.netty.buffer.PoolArenaMetric;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ResourceLeakDetector;
import java.util.Random;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Runs a simulation with many seeds. {@code -Dheadrace.seed=n} selects a single seed, and {@code -Dheadrace.seeds=n}
 * sets the number of seeds. Each run must release all buffers. Allocations are counted exactly, so the sampling leak
 * detector can stay disabled.
 */
public final class SimulationRunner {
    private SimulationRunner() {}

    /**
     * Runs the first tenth of the seeds in the default tier, the rest of the first quarter in the long tier, and the
     * full number of fresh seeds in the soak tier.
     */
    public static void run(int seeds, LongConsumer simulation) {
        TestTier tier = TestTier.current();
        Long single = Long.getLong("headrace.seed");
        long first =
                switch (tier) {
                    case SOAK -> new Random().nextLong(1L << 47);
                    case LONG -> seeds / 10 + 1;
                    case DEFAULT -> 1;
                };
        int count =
                switch (tier) {
                    case SOAK -> seeds;
                    case LONG -> seeds / 4 - seeds / 10;
                    case DEFAULT -> seeds / 10;
                };
        count = Integer.getInteger("headrace.seeds", count);
        if (single != null) {
            first = single;
            count = 1;
        }
        System.out.println("Simulating seeds " + first + " to " + (first + count - 1));
        for (long seed = first; seed < first + count; seed++) {
            run(seed, simulation);
        }
    }

    private static void run(long seed, LongConsumer simulation) {
        try {
            runWithLeakCheck(() -> simulation.accept(seed));
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError("seed " + seed + " failed; reproduce with -Dheadrace.seed=" + seed + ": " + e, e);
        }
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
