/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import io.headrace.engine.partition.Loop;

/** Measures the time that one partition spends on a shared event loop. Only {@link #execute} and {@link #inLoop} are thread-safe. */
final class MeteredLoop implements Loop {
    private final Loop loop;
    private long busyNanos;
    private boolean isMeasuring;

    MeteredLoop(Loop loop) {
        this.loop = loop;
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(() -> run(task));
    }

    @Override
    public boolean inLoop() {
        return loop.inLoop();
    }

    /** Runs a task immediately and adds its duration. */
    void run(Runnable task) {
        if (isMeasuring) {
            task.run();
            return;
        }
        isMeasuring = true;
        long start = System.nanoTime();
        try {
            task.run();
        } finally {
            busyNanos += System.nanoTime() - start;
            isMeasuring = false;
        }
    }

    long busyNanos() {
        return busyNanos;
    }
}
