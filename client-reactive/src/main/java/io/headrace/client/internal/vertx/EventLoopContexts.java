/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.vertx;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;

/** Utilities for event loop contexts that do not belong to a verticle. Thread-safe. */
public final class EventLoopContexts {
    private EventLoopContexts() {}

    /** Creates a context on the next event loop. The public API does so only asynchronously, and only for verticles. */
    public static Context create(Vertx vertx) {
        return ((VertxInternal) vertx).createEventLoopContext();
    }

    /** Returns whether the caller is on the context's thread, which several contexts may share. */
    public static boolean inEventLoop(Context context) {
        return ((ContextInternal) context).nettyEventLoop().inEventLoop();
    }

    /** Schedules a task on the given context, regardless of the current context, and returns the timer ID. */
    public static long setTimer(Context context, long delayMillis, Runnable task) {
        return ((ContextInternal) context).setTimer(delayMillis, id -> task.run());
    }
}
