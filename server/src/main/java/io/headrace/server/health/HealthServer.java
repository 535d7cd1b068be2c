/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.security.Operation;
import io.headrace.server.metrics.Metrics;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.quota.OwnerMonitor;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Serves the health endpoints. {@code GET /health} returns 200 if the server is healthy and 503
 * otherwise, with details as JSON, to which {@code owners=true} adds the largest clients.
 * {@code /health/ready} returns the same status without details, and
 * {@code /health/live} always returns 200. {@code /metrics} exposes all metrics, and {@link PravegaHealthRoutes} adds the
 * Pravega-compatible paths.
 */
public final class HealthServer {

    /**
     * The {@code /health} response.
     *
     * @param healthy if false, the status is 503
     */
    public record Report(boolean healthy, JsonObject details) {

        /** Returns a human-readable list of conditions that may delay requests, or an empty string. */
        public String problem() {
            List<String> problems = new ArrayList<>();
            details.getJsonObject("partitions", new JsonObject()).forEach(partition -> {
                if (!partition.getValue().equals("serving")) {
                    problems.add("partition " + partition.getKey() + " is " + partition.getValue());
                }
            });
            JsonObject disk = details.getJsonObject("disk", new JsonObject());
            if (disk.getBoolean("writersWait", false)) {
                problems.add("the disk is nearly full or has no free inodes");
            }
            long stalledSeconds = disk.getLong("unansweredSeconds", 0L);
            if (stalledSeconds >= HealthReporter.DISK_STALL_SECONDS) {
                problems.add("the disk has not responded for " + stalledSeconds + " s");
            }
            JsonObject storage = details.getJsonObject("longTermStorage", new JsonObject());
            if (!storage.getString("problem", "").isEmpty()) {
                problems.add("long-term storage: " + storage.getString("problem"));
            } else if (storage.getBoolean("writersWait", false)) {
                problems.add("writers are throttled by long-term storage");
            }
            return String.join("; ", problems);
        }
    }

    private HealthServer() {}

    private static JsonArray toJson(List<OwnerMonitor.Usage> owners) {
        return new JsonArray(owners.stream()
                .map(usage -> new JsonObject()
                        .put("account", usage.owner().account())
                        .put("subject", usage.owner().subject())
                        .put("connections", usage.connections())
                        .put("bytesIn", usage.bytesIn())
                        .put("bytesOut", usage.bytesOut())
                        .put("bytesScanned", usage.bytesScanned())
                        .put("bytesHeld", usage.bytesHeld()))
                .toList());
    }

    /**
     * Registers the routes and the error handlers.
     *
     * @param router contains the other routes
     * @param report called on the event loop for each request; must not block
     * @param metrics renders all metrics as text; called on a worker thread
     */
    public static void mount(ApiRouter router, Vertx vertx, Supplier<Report> report, Supplier<String> metrics) {
        router.get("/health", Operation.MONITOR).handler(context -> {
            Report current = report.get();
            int status = current.healthy() ? 200 : 503;
            if ("true".equals(context.request().getParam("owners"))) {
                vertx.executeBlocking(() -> toJson(router.owners().largestOwners()))
                        .onSuccess(owners -> HttpResponses.json(
                                context.request(),
                                status,
                                new JsonObject().mergeIn(current.details()).put("owners", owners)))
                        .onFailure(context::fail);
            } else {
                HttpResponses.json(context.request(), status, current.details());
            }
        });
        router.get("/health/ready", Operation.CONNECT).handler(context -> {
            boolean ready = report.get().healthy();
            HttpResponses.json(
                    context.request(),
                    ready ? 200 : 503,
                    new JsonObject().put("status", ready ? "ready" : "not ready"));
        });
        router.get("/health/live", Operation.CONNECT)
                .handler(context -> HttpResponses.json(context.request(), 200, new JsonObject().put("status", "live")));
        router.get("/metrics", Operation.MONITOR)
                .handler(context -> vertx.executeBlocking(metrics::get)
                        .onSuccess(text -> {
                            context.response().putHeader(HttpHeaders.CONTENT_TYPE, Metrics.CONTENT_TYPE);
                            var unused = HttpResponses.end(context.request(), text);
                        })
                        .onFailure(context::fail));
        PravegaHealthRoutes.mount(router, () -> report.get().healthy());

        router.errorHandler(
                404, context -> HttpResponses.problem(context.request(), 404, "no resource exists at this path"));
        router.errorHandler(
                405,
                context -> HttpResponses.problem(
                        context.request(),
                        405,
                        "method " + context.request().method() + " is not allowed for this path"));
        router.errorHandler(
                400, context -> HttpResponses.problem(context.request(), 400, "cannot decode the request path"));
    }
}
