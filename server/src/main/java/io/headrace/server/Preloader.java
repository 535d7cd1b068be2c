/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import org.jspecify.annotations.Nullable;

/**
 * Loads classes and native libraries on a background thread to speed up startup. Failures are ignored, because they
 * recur and are reported on first use.
 */
public final class Preloader {
    /** A no-op instance. */
    public static final Preloader NONE = new Preloader(null);

    private final @Nullable Thread thread;

    private Preloader(@Nullable Thread thread) {
        this.thread = thread;
    }

    /** Runs {@code work} on a new daemon thread. */
    public static Preloader start(Runnable work) {
        Thread thread = new Thread(work, "preload");
        thread.setDaemon(true);
        thread.setUncaughtExceptionHandler((failedThread, cause) -> {});
        thread.start();
        return new Preloader(thread);
    }

    /**
     * Waits for preloading to finish. Call before using the preloaded classes, because concurrent class initialization
     * can deadlock.
     */
    public void await() throws InterruptedException {
        if (thread != null) {
            thread.join();
        }
    }
}
