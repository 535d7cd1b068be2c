/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.bridge.publish.ProducerDispatcher;
import io.headrace.bridge.publish.ProducerRegistry;
import io.headrace.client.HeadraceClient;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.http.DeadLetterRoutes;
import io.vertx.core.Context;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** Divides a node's data API limits among its gateway instances, and holds the state that they share. Thread-safe. */
public final class GatewayResources {
    /** With more instances, the share of each would admit too few catch-up readers and large messages. */
    private static final int MAX_INSTANCES = 16;

    final Semaphore replayPermits = new Semaphore(DeadLetterRoutes.MAX_CONCURRENT_REPLAYS);

    private final DataOptions options;
    private final int instances;
    private @Nullable ProducerDispatcher producers;

    /** @param options the limits for the whole node */
    public GatewayResources(DataOptions options, int cores) {
        this.options = options;
        long affordable = options.maxBytesInFlight() / 2 / options.maxMessageBytes();
        this.instances = (int) Math.max(1, Math.min(Math.min(cores, MAX_INSTANCES), affordable));
    }

    /** Returns the number of instances: one per core up to 16, provided that each can receive the largest message. */
    public int instances() {
        return instances;
    }

    /** Returns an instance's access to the producers. The first instance to start runs the registry. */
    synchronized ProducerDispatcher producers(HeadraceClient client, Context loop) {
        if (producers == null) {
            producers =
                    new ProducerDispatcher(new ProducerRegistry(client, loop, options.maxBytesInFlight()), loop, loop);
        }
        return producers.forLoop(loop);
    }

    DataOptions instanceOptions() {
        return new DataOptions(
                options.maxMessageBytes(),
                options.maxBytesInFlight() / instances,
                options.maxConnectionBytes(),
                options.maxSubscriptions(),
                options.pingMillis(),
                options.origins(),
                options.clock());
    }
}
