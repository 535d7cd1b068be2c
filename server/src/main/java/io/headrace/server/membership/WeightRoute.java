/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;

/**
 * Serves {@code PUT /v1/nodes/NODE}, which changes a node's weight until its next restart, like
 * {@code headrace cluster weigh}.
 */
public final class WeightRoute {
    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
    private static final int MAX_WEIGHT = 100;
    private static final String WEIGHT = "weight";

    private final Vertx vertx;
    private final String zooKeeper;

    private WeightRoute(Vertx vertx, String zooKeeper) {
        this.vertx = vertx;
        this.zooKeeper = zooKeeper;
    }

    /** Registers the route. Call after mounting the gateway routes, which read request bodies. */
    public static void mount(ApiRouter router, Vertx vertx, String zooKeeper) {
        router.put("/v1/nodes/:node", Operation.WEIGH_NODE).handler(new WeightRoute(vertx, zooKeeper)::handle);
    }

    private void handle(RoutingContext context) {
        String node = context.pathParam("node");
        int weight = (int) JsonBody.parse(context.body().asString())
                .allowOnly(Set.of(WEIGHT))
                .number(WEIGHT, 0, MAX_WEIGHT);
        Future<Boolean> done = vertx.executeBlocking(() -> {
            if (!setWeight(node, weight)) {
                throw new ProblemException(404, "node " + node + " is not running");
            }
            return true;
        });
        HttpAuthHandler.auditChange(context, done)
                .onSuccess(ignored -> context.response().setStatusCode(204).end())
                .onFailure(context::fail);
    }

    private boolean setWeight(String node, int weight) throws InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, CONNECT_TIMEOUT_MILLIS)) {
            return admin.setWeight(node, weight);
        }
    }
}
