/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.member.LocalWorkerRouter;
import io.headrace.bridge.member.WorkerPoolManager;
import io.headrace.bridge.member.WorkerRouter;
import io.headrace.bridge.publish.ProducerDispatcher;
import io.headrace.bridge.publish.ProducerRegistry;
import io.headrace.client.HeadraceClient;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.bus.WorkerBus;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.http.DeadLetterRoutes;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Determines the number of a node's gateway instances, and holds the state that they share. Thread-safe. */
public final class GatewayResources {
    private static final int MAX_INSTANCES = 16;

    /** Each instance has budgets of a fixed size, because smaller ones could not be shared between owners. */
    private static final long HEAP_PER_INSTANCE = 256 << 20;

    final ByteBudget replayPermits = new ByteBudget(DeadLetterRoutes.MAX_CONCURRENT_REPLAYS);
    final MemoryLimiter state = new MemoryLimiter(
            "subscriptions, group members, producers and transactions",
            new ByteBudget(Runtime.getRuntime().maxMemory() / 4));

    private final DataOptions options;
    private final int instances;
    private @Nullable ProducerDispatcher producers;
    private LocalWorkerRouter localPools;
    private WorkerRouter workerRouter;

    /** @param options the limits for each instance */
    public GatewayResources(DataOptions options, int cores) {
        this.options = options;
        long affordable = Math.round((double) Runtime.getRuntime().maxMemory()
                / Math.max(HEAP_PER_INSTANCE, 16L * options.maxMessageBytes()));
        this.instances = (int) Math.max(1, Math.min(Math.min(cores, MAX_INSTANCES), affordable));
        this.localPools = new LocalWorkerRouter("local", instances);
        this.workerRouter = localPools;
    }

    /** Returns the number of instances: one per core up to 16, provided that the heap has room for their budgets. */
    public int instances() {
        return instances;
    }

    /** Returns an instance's access to the producers. The first instance to start runs the registry. */
    synchronized ProducerDispatcher producers(HeadraceClient client, Context loop) {
        if (producers == null) {
            producers = new ProducerDispatcher(
                    new ProducerRegistry(client, loop, instances * options.maxBytesInFlight()), loop, loop);
        }
        return producers.forLoop(loop);
    }

    /**
     * Connects the workers of reader groups to the other nodes of a cluster. Call before the first instance starts.
     *
     * @param node the ID of this node
     * @return the bus, which the caller must start
     */
    public synchronized WorkerBus shareWorkerPools(Vertx vertx, String node, Supplier<ClusterView> view) {
        localPools = new LocalWorkerRouter(node, instances);
        WorkerBus bus = new WorkerBus(vertx, localPools, view);
        workerRouter = bus;
        return bus;
    }

    synchronized WorkerRouter workerRouter() {
        return workerRouter;
    }

    /** Gives an instance its share of the node's worker pools. */
    synchronized WorkerPoolManager startWorkerPools(HeadraceClient client, Context loop) {
        WorkerPoolManager pools = new WorkerPoolManager(client, loop, state, workerRouter);
        localPools.add(pools);
        return pools;
    }

    DataOptions options() {
        return options;
    }
}
