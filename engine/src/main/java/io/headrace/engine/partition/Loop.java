/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

/** The event loop that owns a partition. Tasks run one at a time, in submission order. */
public interface Loop {

    /** Runs {@code task} on this event loop, after any queued tasks. May be called from any thread. */
    void execute(Runnable task);

    /** Returns whether the current thread is the event loop thread. */
    boolean inLoop();
}
