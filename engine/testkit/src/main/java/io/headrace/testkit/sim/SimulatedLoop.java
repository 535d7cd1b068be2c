/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.Loop;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** An event loop in virtual time. It can be killed, or paused to simulate a long GC pause. */
public final class SimulatedLoop implements Loop {
    private static final int MAX_HOP_MICROS = 20;

    private final Simulation simulation;
    private final String name;
    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

    private long pausedUntil;
    private boolean awake;
    private boolean killed;

    SimulatedLoop(Simulation simulation, String name) {
        this.simulation = simulation;
        this.name = name;
    }

    @Override
    public void execute(Runnable task) {
        if (!killed) {
            tasks.add(task);
            wake();
        }
    }

    @Override
    public boolean inLoop() {
        return simulation.running == this;
    }

    /** Pauses the loop for the given virtual time. Tasks submitted during the pause are queued. */
    public void pause(long micros) {
        pausedUntil = Math.max(pausedUntil, simulation.micros() + micros);
    }

    /** Simulates process termination by dropping all queued and future tasks. */
    public void kill() {
        killed = true;
        tasks.clear();
    }

    public boolean killed() {
        return killed;
    }

    private void wake() {
        if (!awake) {
            awake = true;
            long rest = Math.max(0, pausedUntil - simulation.micros());
            simulation.after(rest + simulation.random().nextInt(MAX_HOP_MICROS), this::runOne);
        }
    }

    private void runOne() {
        awake = false;
        if (simulation.micros() < pausedUntil) {
            wake();
            return;
        }
        Runnable task = tasks.poll();
        if (task == null) {
            return;
        }
        runNow(task);
        if (!tasks.isEmpty()) {
            wake();
        }
    }

    /**
     * Runs {@code task} immediately in this loop's context, ahead of any queued tasks. Used by tests to inject external
     * events.
     */
    public void runNow(Runnable task) {
        @Nullable SimulatedLoop outer = simulation.running;
        simulation.running = this;
        try {
            task.run();
        } finally {
            simulation.running = outer;
        }
    }

    @Override
    public String toString() {
        return name;
    }
}
