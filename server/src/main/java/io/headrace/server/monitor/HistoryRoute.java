/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import io.headrace.security.Operation;
import io.headrace.server.metrics.MetricHistory;
import io.headrace.server.metrics.Metrics;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Serves {@code GET /metrics/history}, which returns the last hour of selected metrics. The {@code since} parameter
 * (epoch milliseconds) selects only later samples, and {@code group} selects only the lag of that reader group.
 */
public final class HistoryRoute {
    private HistoryRoute() {}

    /** Starts sampling, and returns the route for all gateway instances. */
    public static Consumer<ApiRouter> start(Vertx vertx, Metrics metrics) {
        MetricHistory history = new MetricHistory(metrics);
        sample(vertx, history);
        return router ->
                router.get("/metrics/history", Operation.MONITOR).handler(context -> handle(vertx, context, history));
    }

    private static void sample(Vertx vertx, MetricHistory history) {
        vertx.executeBlocking(() -> {
                    history.sample(System.currentTimeMillis());
                    return history;
                })
                .onComplete(done -> vertx.setTimer(
                        TimeUnit.SECONDS.toMillis(MetricHistory.STEP_SECONDS), timer -> sample(vertx, history)));
    }

    private static void handle(Vertx vertx, RoutingContext context, MetricHistory history) {
        String since =
                context.queryParams().contains("since") ? context.queryParams().get("since") : "0";
        String group =
                context.queryParams().contains("group") ? context.queryParams().get("group") : "";
        long sinceMillis;
        try {
            sinceMillis = Long.parseLong(since);
        } catch (NumberFormatException e) {
            HttpResponses.problem(
                    context.request(),
                    400,
                    "since must be a time in milliseconds since the Unix epoch, got \"" + since + "\"");
            return;
        }
        vertx.<JsonObject>executeBlocking(() -> history.toJson(sinceMillis, group))
                .onSuccess(json -> HttpResponses.json(context.request(), 200, json))
                .onFailure(context::fail);
    }
}
