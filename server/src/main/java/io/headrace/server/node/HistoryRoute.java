/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.server.metrics.MetricHistory;
import io.headrace.server.metrics.Metrics;
import io.headrace.verticles.gateway.HttpAnswers;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.TimeUnit;

/**
 * Serves {@code GET /metrics/history}, which returns the last hour of selected metrics. The {@code since} parameter
 * (epoch milliseconds) selects only later samples, and {@code group} selects only the lag of that reader group.
 */
final class HistoryRoute {
    private HistoryRoute() {}

    /** Registers the route and starts sampling. */
    static void mount(Router router, Vertx vertx, Metrics metrics) {
        MetricHistory history = new MetricHistory(metrics);
        look(vertx, history);
        router.get("/metrics/history").handler(context -> answer(vertx, context, history));
    }

    private static void look(Vertx vertx, MetricHistory history) {
        vertx.executeBlocking(() -> {
                    history.look(System.currentTimeMillis());
                    return history;
                })
                .onComplete(done -> vertx.setTimer(
                        TimeUnit.SECONDS.toMillis(MetricHistory.STEP_SECONDS), timer -> look(vertx, history)));
    }

    private static void answer(Vertx vertx, RoutingContext context, MetricHistory history) {
        String since =
                context.queryParams().contains("since") ? context.queryParams().get("since") : "0";
        String group =
                context.queryParams().contains("group") ? context.queryParams().get("group") : "";
        long sinceMillis;
        try {
            sinceMillis = Long.parseLong(since);
        } catch (NumberFormatException e) {
            HttpAnswers.problem(
                    context.request(),
                    400,
                    "since must be a time in milliseconds since the Unix epoch, got \"" + since + "\"");
            return;
        }
        vertx.<JsonObject>executeBlocking(() -> history.toJson(sinceMillis, group))
                .onSuccess(json -> HttpAnswers.json(context.request(), 200, json))
                .onFailure(context::fail);
    }
}
