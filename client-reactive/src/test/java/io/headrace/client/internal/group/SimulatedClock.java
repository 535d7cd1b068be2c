/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/** Runs tasks in virtual time, on behalf of processes that can be killed and suspended. */
final class SimulatedClock {

    /** The owner of tasks. A suspended process runs them late but in order, and a killed one never does. */
    static final class SimulatedProcess {
        boolean isKilled;
        long suspendedUntilMillis;
    }

    private static final class Task {
        final SimulatedProcess process;
        final Runnable action;
        final long sequence;
        final long dueMillis;
        long atMillis;
        boolean isCancelled;

        Task(SimulatedProcess process, Runnable action, long sequence, long dueMillis) {
            this.process = process;
            this.action = action;
            this.sequence = sequence;
            this.dueMillis = dueMillis;
            this.atMillis = dueMillis;
        }
    }

    private final SimulatedProcess immortal = new SimulatedProcess();
    private final PriorityQueue<Task> tasks = new PriorityQueue<>(Comparator.<Task>comparingLong(task -> task.atMillis)
            .thenComparingLong(task -> task.dueMillis)
            .thenComparingLong(task -> task.sequence));
    private long millis;
    private long sequence;

    long millis() {
        return millis;
    }

    void schedule(long delayMillis, Runnable action) {
        var unused = schedule(immortal, delayMillis, action);
    }

    Cancellable schedule(SimulatedProcess process, long delayMillis, Runnable action) {
        Task task = new Task(process, action, sequence++, millis + delayMillis);
        tasks.add(task);
        return () -> task.isCancelled = true;
    }

    void runFor(Duration duration) {
        long end = millis + duration.toMillis();
        schedule(duration.toMillis(), () -> {});
        runUntil(() -> millis >= end, duration);
    }

    /** Runs until the condition holds, and fails if that takes longer than the limit. */
    void runUntil(BooleanSupplier condition, Duration limit) {
        long deadline = millis + limit.toMillis();
        while (!condition.getAsBoolean()) {
            Task task = tasks.poll();
            if (task == null || task.atMillis > deadline) {
                assertThat(condition.getAsBoolean())
                        .as("condition holds within %s", limit)
                        .isTrue();
                return;
            }
            millis = task.atMillis;
            if (task.process.suspendedUntilMillis > millis) {
                task.atMillis = task.process.suspendedUntilMillis;
                tasks.add(task);
            } else if (!task.isCancelled && !task.process.isKilled) {
                task.action.run();
            }
        }
    }
}
