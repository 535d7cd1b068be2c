/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import java.util.concurrent.ThreadFactory;

/** Creates named background threads that do not keep the JVM alive. */
public final class DaemonThreads {
    private DaemonThreads() {}

    /** Returns a thread that has not been started. */
    public static Thread create(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Returns a factory whose threads all have the given name. */
    public static ThreadFactory factory(String name) {
        return task -> create(name, task);
    }
}
