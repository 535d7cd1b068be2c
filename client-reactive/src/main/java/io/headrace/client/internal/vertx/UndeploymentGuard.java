/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.vertx;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Runs tasks at the start of a verticle's undeployment. A close hook would run while Vert.x ends the verticle's timers and event bus
 * requests, whereas a child verticle is stopped before anything else. Thread-safe.
 */
public final class UndeploymentGuard extends VerticleBase {
    private final Set<Supplier<Future<Void>>> tasks = ConcurrentHashMap.newKeySet();

    private UndeploymentGuard() {}

    /**
     * Calls a task before the caller's verticle is stopped. Vert.x waits for the result. Has no effect outside a verticle.
     *
     * @return an action that cancels the registration
     */
    public static Runnable runBeforeCallerStops(Vertx vertx, Supplier<Future<Void>> task) {
        Context caller = ApplicationContexts.current(vertx);
        if (caller == null || caller.deploymentID() == null) {
            return () -> {};
        }
        UndeploymentGuard existing = caller.get(UndeploymentGuard.class);
        UndeploymentGuard guard = existing == null ? new UndeploymentGuard() : existing;
        guard.tasks.add(task);
        if (existing == null) {
            // It stays deployed, because its own undeployment could collide with that of its parent.
            caller.put(UndeploymentGuard.class, guard);
            var unused = vertx.deployVerticle(guard);
        }
        return () -> guard.tasks.remove(task);
    }

    @Override
    public Future<?> stop() {
        return Future.join(tasks.stream().map(Supplier::get).toList()).otherwiseEmpty();
    }
}
