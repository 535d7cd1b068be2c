/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;

/**
 * Serves {@code PUT /v1/nodes/NODE}, which changes a node's weight until its next restart, like
 * {@code headrace cluster weigh}.
 */
public final class WeightRoute {
    private static final int MAX_WEIGHT = 100;
    private static final String WEIGHT = "weight";

    private final Vertx vertx;
    private final ZooKeeperRegistry registry;

    private WeightRoute(Vertx vertx, ZooKeeperRegistry registry) {
        this.vertx = vertx;
        this.registry = registry;
    }

    /** Registers the route. Call after mounting the gateway routes, which read request bodies. */
    public static void mount(ApiRouter router, Vertx vertx, ZooKeeperRegistry registry) {
        router.put("/v1/nodes/:node", Operation.WEIGH_NODE).handler(new WeightRoute(vertx, registry)::handle);
    }

    private void handle(RoutingContext context) {
        String node = context.pathParam("node");
        int weight = (int) JsonBody.parse(context.body().asString())
                .allowOnly(Set.of(WEIGHT))
                .number(WEIGHT, 0, MAX_WEIGHT);
        Future<Boolean> done = vertx.executeBlocking(() -> {
            if (!registry.admin().setWeight(node, weight)) {
                throw new ProblemException(404, "node " + node + " is not running");
            }
            return true;
        });
        HttpAuthHandler.auditChange(context, done)
                .onSuccess(ignored -> context.response().setStatusCode(204).end())
                .onFailure(context::fail);
    }
}
