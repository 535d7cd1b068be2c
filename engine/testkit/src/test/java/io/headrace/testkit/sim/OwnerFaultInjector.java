/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import java.util.random.RandomGenerator;

/** Randomly crashes, pauses, closes and replaces the owners of one partition. */
public final class OwnerFaultInjector {
    private final Simulation simulation;
    private final SimulatedPartition<?, ?> partition;
    private final RandomGenerator random;
    private final int maxIntervalMicros;
    private final Runnable changeFaults;
    private boolean stopped;

    /**
     * Creates a fault injector.
     *
     * @param maxIntervalMicros the maximum interval between faults; the average is half of this
     * @param changeFaults switches to a different set of storage faults
     */
    public OwnerFaultInjector(
            Simulation simulation, SimulatedPartition<?, ?> partition, int maxIntervalMicros, Runnable changeFaults) {
        this.simulation = simulation;
        this.partition = partition;
        this.random = simulation.random();
        this.maxIntervalMicros = maxIntervalMicros;
        this.changeFaults = changeFaults;
    }

    public void start() {
        simulation.after(0, this::injectFault);
        simulation.after(0, this::ensureOwner);
    }

    /** Stops injecting faults and starting owners. */
    public void stop() {
        stopped = true;
    }

    private void injectFault() {
        if (stopped) {
            return;
        }
        var alive = partition.owners().stream().filter(o -> !o.isStopped()).toList();
        int event = random.nextInt(10);
        if (event < 3) {
            partition.start();
        } else if (event == 3) {
            changeFaults.run();
        } else if (!alive.isEmpty()) {
            var victim = alive.get(random.nextInt(alive.size()));
            if (event < 7) {
                victim.crash();
            } else if (event < 9) {
                victim.pause(random.nextInt(300_000));
                if (random.nextBoolean()) {
                    partition.start();
                }
            } else if (random.nextBoolean()) {
                victim.handOver();
            } else {
                victim.close();
            }
        }
        simulation.after(random.nextInt(maxIntervalMicros), this::injectFault);
    }

    /** Ensures that the partition has an owner, as a real cluster would. */
    private void ensureOwner() {
        if (stopped) {
            return;
        }
        var newest = partition.newest();
        if (newest == null || newest.isStopped()) {
            partition.start();
        }
        simulation.after(random.nextInt(20_000), this::ensureOwner);
    }
}
