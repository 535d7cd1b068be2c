/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.vertx.core.Context;
import java.util.concurrent.TimeUnit;

/** The event loop of a context, using only the public API of Vert.x. */
public record ContextLoop(Context context) implements FeedLoop {
    @Override
    public void execute(Runnable task) {
        context.runOnContext(nothing -> task.run());
    }

    @Override
    public void yieldThen(Runnable task) {
        schedule(1, task);
    }

    @Override
    public void schedule(long millis, Runnable task) {
        context.owner().setTimer(millis, timer -> task.run());
    }

    @Override
    public long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
