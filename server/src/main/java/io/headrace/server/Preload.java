/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import org.jspecify.annotations.Nullable;

/**
 * Loads classes and libraries on a second processor, while the first one goes on with the start. Whatever fails here fails again where it
 * is needed, and is reported there.
 */
public final class Preload {
    /** Loads nothing. */
    public static final Preload NONE = new Preload(null);

    private final @Nullable Thread thread;

    private Preload(@Nullable Thread thread) {
        this.thread = thread;
    }

    /** Runs {@code work} on a thread of its own. */
    public static Preload begin(Runnable work) {
        Thread thread = new Thread(work, "preload");
        thread.setDaemon(true);
        thread.setUncaughtExceptionHandler((ended, cause) -> {});
        thread.start();
        return new Preload(thread);
    }

    /** To be called before what it loads is used: two threads that initialize the same classes can deadlock. */
    public void await() throws InterruptedException {
        if (thread != null) {
            thread.join();
        }
    }
}
