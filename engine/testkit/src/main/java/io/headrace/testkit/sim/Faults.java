/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import java.util.random.RandomGenerator;

/**
 * Fault injection settings for simulated storage. Probabilities are per operation, from 0 to 1. A failed operation may
 * still have taken effect.
 *
 * @param maxDelayMicros the upper bound of the normal, uniformly distributed latency
 * @param slow probability that an operation takes up to 100 times longer
 * @param append probability that an append fails with an unknown outcome
 * @param survival probability that an append with an unknown outcome was stored
 * @param read probability that a log read fails
 * @param corruption probability that a log read reports corruption
 * @param checkpointCorruption probability that a checkpoint restore reports corruption
 * @param open probability that opening a log fails, before or after taking effect
 * @param metadata probability that a publish or truncate fails, before or after taking effect
 * @param save probability that saving a checkpoint or writing changed rows fails
 * @param load probability that a checkpoint restore fails
 * @param cacheMiss probability that a row is not in memory
 */
public record Faults(
        long maxDelayMicros,
        double slow,
        double append,
        double survival,
        double read,
        double corruption,
        double checkpointCorruption,
        double open,
        double metadata,
        double save,
        double load,
        double cacheMiss) {

    /** Fast storage that never fails. Appends in flight during a crash still survive only at random. */
    public static final Faults NONE = new Faults(300, 0, 0, 0.5, 0, 0, 0, 0, 0, 0, 0, 0.1);

    /** Returns settings for storage that never fails but may be slow. */
    public static Faults slow(RandomGenerator random) {
        return new Faults(1 + random.nextInt(10_000), random.nextDouble() * 0.1, 0, 0.5, 0, 0, 0, 0, 0, 0, 0, 0.1);
    }

    /**
     * Returns a random mix of faults. About half of the fault types are disabled, so that a run explores the others in
     * depth. The log is never corrupted.
     */
    public static Faults swarm(RandomGenerator random) {
        return new Faults(
                1 + random.nextInt(2_000),
                randomProbability(random, 0.05),
                randomProbability(random, 0.02),
                random.nextDouble(),
                randomProbability(random, 0.1),
                0,
                randomProbability(random, 0.2),
                randomProbability(random, 0.3),
                randomProbability(random, 0.3),
                randomProbability(random, 0.3),
                randomProbability(random, 0.2),
                randomProbability(random, 1));
    }

    private static double randomProbability(RandomGenerator random, double max) {
        return random.nextBoolean() ? 0 : random.nextDouble() * max;
    }

    /** Returns a random latency for one operation, in microseconds. */
    long delay(RandomGenerator random) {
        long baseDelay = random.nextLong(maxDelayMicros + 1);
        return random.nextDouble() < slow ? baseDelay * (1 + random.nextInt(100)) : baseDelay;
    }
}
