/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.platform.DaemonThreads;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Schedules deadline tasks. Tests replace it to control when deadlines expire. */
interface DeadlineTimer {

    /** Schedules a cancellable task to run after a delay. */
    Future<?> schedule(Runnable task, long millis);

    /** Stops the timer and discards pending tasks. */
    void close();

    /** Creates a timer with a dedicated thread. */
    static DeadlineTimer create() {
        ScheduledThreadPoolExecutor executor =
                new ScheduledThreadPoolExecutor(1, DaemonThreads.factory("tiering-timer"));
        executor.setRemoveOnCancelPolicy(true);
        return new DeadlineTimer() {
            @Override
            public Future<?> schedule(Runnable task, long millis) {
                return executor.schedule(task, millis, TimeUnit.MILLISECONDS);
            }

            @Override
            public void close() {
                executor.shutdownNow();
            }
        };
    }
}
