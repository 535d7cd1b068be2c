/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import io.headrace.codecs.flow.LeakHooks;
import io.headrace.engine.partition.Loop;
import io.headrace.verticles.vertx.VertxInternals;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import java.util.concurrent.RejectedExecutionException;

/** A {@link Loop} on a Vert.x event-loop context. */
public final class VertxLoop implements Loop {
    private final Context context;
    private final EventLoop eventLoop;

    /**
     * Creates a loop that runs tasks on the given context.
     *
     * @param context an event loop context, not a worker context
     */
    public VertxLoop(Context context) {
        if (!context.isEventLoopContext()) {
            throw new IllegalArgumentException("partitions require an event loop context, not a worker context");
        }
        this.context = context;
        // The public API exposes only the current context, but several contexts may share one event loop thread.
        this.eventLoop = VertxInternals.eventLoop(context);
    }

    @Override
    public void execute(Runnable task) {
        try {
            context.runOnContext(v -> task.run());
        } catch (RejectedExecutionException e) {
            LeakHooks.completionDropped();
            throw e;
        }
    }

    @Override
    public boolean inLoop() {
        return eventLoop.inEventLoop();
    }

    /** Runs {@code task} on this loop after {@code millis}, which must be at least 1. Must be called on this loop. */
    void schedule(long millis, Runnable task) {
        context.owner().setTimer(millis, id -> task.run());
    }

    /**
     * Runs {@code task} on this loop every {@code millis} until the context is undeployed. Must be called on that
     * context.
     */
    void schedulePeriodic(long millis, Runnable task) {
        context.owner().setPeriodic(millis, id -> task.run());
    }
}
