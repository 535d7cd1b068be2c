/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

/** The event loop and clock of shared reads and worker pools, which a simulation replaces. */
public interface FeedLoop {
    /** Runs a task on the event loop. Thread-safe. */
    void execute(Runnable task);

    /** Runs a task on the event loop once the loop has served its sockets. */
    void yieldThen(Runnable task);

    /** Runs a task on the event loop after at least one millisecond. */
    void schedule(long millis, Runnable task);

    /** Returns a monotonic time in milliseconds. */
    long nowMillis();
}
