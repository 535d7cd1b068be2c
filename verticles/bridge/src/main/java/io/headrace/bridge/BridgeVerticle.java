/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge;

import io.headrace.bridge.member.WorkerRouter;
import io.headrace.client.HeadraceClient;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import org.jspecify.annotations.Nullable;

/**
 * Serves Headrace on the Vert.x event bus. Applications send JSON requests to {@code headrace.append}, {@code headrace.join},
 * {@code headrace.producer}, {@code headrace.checkpoint}, {@code headrace.watch} and {@code headrace.table.watch};
 * see {@code docs/guides/event-bus.md}.
 *
 * <p>The event bus has no authentication: every sender acts with the permissions of the client's account. Any number of
 * bridges for the same Headrace server or cluster can share an event bus.
 */
public final class BridgeVerticle extends VerticleBase {
    /** The event bus address of ownership notifications. */
    public static final String OWNERSHIP_ADDRESS = "headrace.ownership";

    private final HeadraceClient client;
    private final @Nullable WorkerRouter router;
    private @Nullable BridgeApi api;

    /**
     * Creates a bridge.
     *
     * @param client the connection to Headrace; the caller closes it. Members commit their positions in the background
     *     after the bridge is undeployed, so closing the client at once can cause redeliveries
     */
    public BridgeVerticle(HeadraceClient client) {
        this(client, null);
    }

    private BridgeVerticle(HeadraceClient client, @Nullable WorkerRouter router) {
        this.client = client;
        this.router = router;
    }

    /** Creates the bridge of a Headrace node, whose members join the pools of its cluster. Not for applications. */
    public static BridgeVerticle forNode(HeadraceClient client, WorkerRouter router) {
        return new BridgeVerticle(client, router);
    }

    @Override
    public Future<?> start() {
        api = new BridgeApi(client, context, router);
        return api.listen();
    }

    @Override
    public Future<?> stop() {
        return api == null ? Future.succeededFuture() : api.close();
    }
}
