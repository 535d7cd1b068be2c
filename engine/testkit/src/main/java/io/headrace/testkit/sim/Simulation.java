/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.Clock;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A discrete-event simulator. Tasks run sequentially on the caller's thread in virtual time order, with ties broken at
 * random. The same seed always produces the same run.
 *
 * <pre>{@code
 * Simulation simulation = new Simulation(seed);
 * SimulatedLoop loop = simulation.loop("owner");
 * SimulatedLogStore logs = new SimulatedLogStore(simulation, allocator);
 * loop.execute(() -> logs.open("p0", loop, Callback.of(log -> ..., failure -> ...)));
 * simulation.runUntilIdle(10_000);
 * }</pre>
 */
public final class Simulation {
    /** Wall-clock start time of every simulation, in milliseconds since the Unix epoch. */
    public static final long START_MILLIS = 1_700_000_000_000L;

    private final long seed;
    private final SplittableRandom random;
    private final PriorityQueue<Event> events = new PriorityQueue<>();

    private long micros;
    private long scheduled;
    private long steps;
    private @Nullable AssertionError violation;

    @Nullable
    SimulatedLoop running;

    public Simulation(long seed) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
    }

    public long seed() {
        return seed;
    }

    /** Returns the simulation's only source of randomness. */
    public RandomGenerator random() {
        return random;
    }

    /** Returns true with the given probability, from 0 to 1. */
    public boolean chance(double probability) {
        return probability > 0 && random.nextDouble() < probability;
    }

    /** Returns the elapsed virtual time, in microseconds. */
    public long micros() {
        return micros;
    }

    /** Returns the simulated wall clock. */
    public Clock clock() {
        return () -> START_MILLIS + micros / 1000;
    }

    /** Returns the number of tasks run so far. */
    public long steps() {
        return steps;
    }

    /** Creates an event loop. */
    public SimulatedLoop loop(String name) {
        return new SimulatedLoop(this, name);
    }

    /** Schedules {@code task} after a delay in virtual microseconds. Tasks due at the same time run in random order. */
    public void after(long delayMicros, Runnable task) {
        events.add(new Event(micros + delayMicros, random.nextInt(), scheduled++, task));
    }

    /** Runs the next task, if there is one. */
    public boolean step() {
        Event event = events.poll();
        if (event == null) {
            return false;
        }
        micros = event.micros;
        steps++;
        try {
            event.task.run();
        } catch (RuntimeException | AssertionError e) {
            // Report an earlier violation first, since it is usually the root cause.
            check();
            throw e;
        }
        check();
        return true;
    }

    /** Runs until no tasks remain. Fails if that takes more than {@code maxSteps} tasks. */
    public void runUntilIdle(long maxSteps) {
        for (long left = maxSteps; step(); left--) {
            if (left == 0) {
                throw violation("not idle after " + maxSteps + " steps");
            }
        }
    }

    /** Runs until {@code condition} is true. Fails if that takes more than {@code maxSteps} tasks. */
    public void runUntil(BooleanSupplier condition, long maxSteps, String description) {
        for (long left = maxSteps; !condition.getAsBoolean(); left--) {
            if (left == 0 || !step()) {
                throw violation("condition not met: " + description);
            }
        }
    }

    /** Advances virtual time by {@code durationMicros}, running all tasks that become due. */
    public void runFor(long durationMicros) {
        long end = micros + durationMicros;
        for (Event next = events.peek(); next != null && next.micros <= end; next = events.peek()) {
            step();
        }
        micros = end;
    }

    /**
     * Records an invariant violation and returns the error for the caller to throw. {@link #step} rethrows it in case
     * the code under test swallows it.
     */
    public AssertionError violation(String message) {
        AssertionError error =
                new AssertionError(message + " [at " + micros + " us, step " + steps + ", seed " + seed + "]");
        if (violation == null) {
            violation = error;
        }
        return error;
    }

    /** Throws the first recorded violation, if any. */
    public void check() {
        if (violation != null) {
            throw violation;
        }
    }

    private record Event(long micros, int tieBreaker, long number, Runnable task) implements Comparable<Event> {
        /** Avoids chained comparators because this is the simulation's hottest path. */
        @Override
        public int compareTo(Event other) {
            if (micros != other.micros) {
                return micros < other.micros ? -1 : 1;
            }
            return tieBreaker != other.tieBreaker
                    ? Integer.compare(tieBreaker, other.tieBreaker)
                    : Long.compare(number, other.number);
        }
    }
}
