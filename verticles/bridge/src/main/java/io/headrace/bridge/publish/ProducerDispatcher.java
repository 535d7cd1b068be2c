/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.codecs.flow.ByteBudget;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Gives a gateway instance access to the node's only {@link ProducerRegistry}. With a registry per instance, a producer
 * that reconnects would fence its own events in flight. Calls and results keep their order.
 */
public final class ProducerDispatcher {
    private final ProducerRegistry registry;
    private final Context registryLoop;
    private final Context callerLoop;

    public ProducerDispatcher(ProducerRegistry registry, Context registryLoop, Context callerLoop) {
        this.registry = registry;
        this.registryLoop = registryLoop;
        this.callerLoop = callerLoop;
    }

    /** Returns a dispatcher to the same registry for another instance. */
    public ProducerDispatcher forLoop(Context loop) {
        return new ProducerDispatcher(registry, registryLoop, loop);
    }

    /** Passes the description and the budget of the active writers to a monitor. */
    public void reportTo(BiConsumer<String, ByteBudget> monitor) {
        monitor.accept("active producers", registry.activeBudget());
    }

    /** Runs an operation on the registry's event loop. The result, or what it throws, arrives on the caller's. */
    public <T> Future<T> call(Function<ProducerRegistry, Future<T>> operation) {
        if (isLocal()) {
            return invoke(operation);
        }
        Promise<T> result = Promise.promise();
        registryLoop.runOnContext(started ->
                invoke(operation).onComplete(done -> callerLoop.runOnContext(returned -> result.handle(done))));
        return result.future();
    }

    private <T> Future<T> invoke(Function<ProducerRegistry, Future<T>> operation) {
        return Future.succeededFuture(registry).compose(operation);
    }

    /** See {@link ProducerRegistry#releaseAll}. */
    public void releaseAll(ProducerRegistry.Owner owner, Collection<ProducerRegistry.Name> names) {
        if (!names.isEmpty()) {
            List<ProducerRegistry.Name> released = List.copyOf(names);
            registryLoop.runOnContext(nothing -> registry.releaseAll(owner, released));
        }
    }

    /** Called periodically by every instance. Only the one that runs the registry advances its clock. */
    public void tick() {
        if (isLocal()) {
            registry.tick();
        }
    }

    private boolean isLocal() {
        return callerLoop.equals(registryLoop);
    }
}
