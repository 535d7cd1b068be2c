/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.Random;
import java.util.function.LongConsumer;

/** Selects seeds as the engine's simulations do. The client's build does not depend on the engine's test kit. */
public final class Seeds {

    private Seeds() {}

    /**
     * Runs the first tenth of the seeds in the default tier, the rest of the first quarter in the long tier, and the
     * full number of fresh seeds in the soak tier. {@code -Dheadrace.seed=n} selects a single seed, and
     * {@code -Dheadrace.seeds=n} sets their number.
     */
    public static void run(int seeds, LongConsumer simulation) {
        String tier = System.getProperty("headrace.tier", "DEFAULT");
        Long single = Long.getLong("headrace.seed");
        long first =
                switch (tier) {
                    case "SOAK" -> new Random().nextLong(1L << 47);
                    case "LONG" -> seeds / 10 + 1;
                    default -> 1;
                };
        int count =
                switch (tier) {
                    case "SOAK" -> seeds;
                    case "LONG" -> seeds / 4 - seeds / 10;
                    default -> seeds / 10;
                };
        count = Integer.getInteger("headrace.seeds", count);
        if (single != null) {
            first = single;
            count = 1;
        }
        System.out.println("Simulating seeds " + first + " to " + (first + count - 1));
        for (long seed = first; seed < first + count; seed++) {
            try {
                simulation.accept(seed);
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError(
                        "seed " + seed + " failed; reproduce with -Dheadrace.seed=" + seed + ": " + e, e);
            }
        }
    }
}
