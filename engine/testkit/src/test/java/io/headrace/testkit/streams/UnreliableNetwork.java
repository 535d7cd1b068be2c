/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.testkit.sim.Simulation;
import java.util.random.RandomGenerator;

/** A simulated network that delays, reorders, drops and duplicates messages. */
final class UnreliableNetwork {

    /**
     * Fault injection settings. Probabilities are per message.
     *
     * @param maxDelayMicros the upper bound of the normal, uniformly distributed latency
     * @param slow probability that a message takes up to 1,000 times longer
     * @param duplicated probability that a message is duplicated; the duplicate often arrives late
     */
    record Faults(long maxDelayMicros, double slow, double lost, double duplicated) {
        static final Faults NONE = new Faults(500, 0, 0, 0);

        /** Returns a random mix of faults. */
        static Faults swarm(RandomGenerator random) {
            return new Faults(
                    1 + random.nextInt(4_000),
                    randomProbability(random, 0.1),
                    randomProbability(random, 0.2),
                    randomProbability(random, 0.2));
        }

        private static double randomProbability(RandomGenerator random, double max) {
            return random.nextBoolean() ? 0 : random.nextDouble() * max;
        }
    }

    private final Simulation simulation;
    private Faults faults = Faults.NONE;

    UnreliableNetwork(Simulation simulation) {
        this.simulation = simulation;
    }

    void faults(Faults newFaults) {
        faults = newFaults;
    }

    /** Runs {@code arrival} when the message arrives: once, twice or never. */
    void send(Runnable arrival) {
        if (simulation.chance(faults.lost)) {
            return;
        }
        simulation.after(delay(faults.slow), arrival);
        if (simulation.chance(faults.duplicated)) {
            simulation.after(delay(0.5), arrival);
        }
    }

    private long delay(double slow) {
        RandomGenerator random = simulation.random();
        long baseDelay = random.nextLong(faults.maxDelayMicros + 1);
        return simulation.chance(slow) ? baseDelay * (1 + random.nextInt(1_000)) : baseDelay;
    }
}
