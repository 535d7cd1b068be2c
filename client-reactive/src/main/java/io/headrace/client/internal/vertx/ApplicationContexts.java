/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.vertx;

import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Utilities for the contexts of an application that shares its Vert.x instance with the client. Thread-safe. */
public final class ApplicationContexts {
    private ApplicationContexts() {}

    /** Returns the caller's context if it belongs to {@code vertx}. Never creates one. */
    public static @Nullable Context current(Vertx vertx) {
        Context current = Vertx.currentContext();
        return current != null && current.owner().equals(vertx) ? current : null;
    }

    /** Creates an event loop context that shares the event loop of {@code other}, but not its deployment or data. */
    public static Context createOnEventLoopOf(Context other) {
        ContextInternal context = (ContextInternal) other;
        return context.owner()
                .contextBuilder()
                .withEventLoop(context.nettyEventLoop())
                .build();
    }

    /**
     * Creates a context on the event loop of {@code other} whose clients Vert.x does not close. The caller must retain
     * the context while they are in use: it holds the only strong reference to their state.
     */
    public static Context createDetached(Context other) {
        ContextInternal context = (ContextInternal) other;
        return context.owner()
                .contextBuilder()
                .withEventLoop(context.nettyEventLoop())
                .withCloseFuture(new CloseFuture())
                .build();
    }

    /** Like {@link #runAs}, for an action with a result. */
    public static <T> T callAs(Context context, Supplier<T> action) {
        ContextInternal target = (ContextInternal) context;
        ContextInternal previous = target.beginDispatch();
        try {
            return action.get();
        } finally {
            target.endDispatch(previous);
        }
    }

    /** Returns whether the calling thread is the one that currently runs the context's tasks. */
    public static boolean inThread(Context context) {
        return ((ContextInternal) context).inThread();
    }

    /** Runs {@code task} on the calling thread, with {@code context} as the current context. Exceptions propagate. */
    public static void runAs(Context context, Runnable task) {
        ContextInternal target = (ContextInternal) context;
        ContextInternal previous = target.beginDispatch();
        try {
            task.run();
        } finally {
            target.endDispatch(previous);
        }
    }

    /**
     * Calls {@code close} when the caller's verticle is undeployed or, outside a verticle, when {@code vertx} closes.
     * Vert.x waits for the result. If that has already happened, calls it immediately.
     *
     * @return a task that cancels the registration
     */
    public static Runnable closeWithCaller(Vertx vertx, Supplier<Future<Void>> close) {
        Context caller = current(vertx);
        CloseFuture owner =
                caller == null ? ((VertxInternal) vertx).closeFuture() : ((ContextInternal) caller).closeFuture();
        Closeable hook = completion -> close.get().onComplete(completion);
        if (!owner.add(hook)) {
            var unused = close.get();
        }
        return () -> owner.remove(hook);
    }
}
