/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.Operation;
import io.headrace.server.cli.Version;
import io.headrace.server.debug.DebugRoutes;
import io.headrace.server.metrics.Metrics;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.data.DataApi;
import io.headrace.verticles.gateway.data.DataOptions;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.net.UnsentBytesLimiter;
import io.headrace.verticles.vertx.Channels;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Serves the health and diagnostic endpoints. {@code GET /health} returns 200 if the server is healthy and 503
 * otherwise, with details as JSON. {@code /health/ready} returns the same status without details, and
 * {@code /health/live} always returns 200. {@code /metrics} exposes all metrics, {@link PravegaHealthRoutes} adds the
 * Pravega-compatible paths, and {@code /debug} provides JVM diagnostics to local clients.
 */
final class HealthServer {
    /**
     * Size limit for the request line, and for all headers combined. Either may contain a stream position, which takes
     * about 6 characters per segment, or 150 in the previous format. A browser never reconnects after its Last-Event-ID is rejected.
     */
    private static final int MAX_HEADER_BYTES = 64 << 10;

    /** Exceeds the writer's per-event timeout, so that the client still receives the error. */
    private static final int IDLE_TIMEOUT_SECONDS = 90;

    /**
     * Limit on unsent bytes across all connections, above which stalled clients are disconnected. Large events are
     * limited separately, to half of this value.
     */
    private static final long MAX_UNSENT_BYTES = 128L << 20;

    /**
     * The {@code /health} response.
     *
     * @param healthy if false, the status is 503
     */
    record Report(boolean healthy, JsonObject details) {

        /** Returns a human-readable list of conditions that may delay requests, or an empty string. */
        String problem() {
            List<String> problems = new ArrayList<>();
            details.getJsonObject("partitions", new JsonObject()).forEach(partition -> {
                if (!partition.getValue().equals("serving")) {
                    problems.add("partition " + partition.getKey() + " is " + partition.getValue());
                }
            });
            JsonObject disk = details.getJsonObject("disk", new JsonObject());
            if (disk.getBoolean("writersWait", false)) {
                problems.add("the disk is nearly full");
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

    /** Returns the options for the HTTP listener. */
    static HttpServerOptions options(String host, int port, DataOptions data) {
        return new HttpServerOptions()
                .setHost(host)
                .setPort(port)
                // With HTTP/2 enabled, a connection would not be counted until its first bytes reveal the protocol
                // version.
                .setHttp2ClearTextEnabled(false)
                .setIdleTimeout(IDLE_TIMEOUT_SECONDS)
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                .setMaxInitialLineLength(MAX_HEADER_BYTES)
                .setWebSocketSubProtocols(DataApi.SUB_PROTOCOLS)
                // Some clients send each message as a single frame, regardless of size.
                .setMaxWebSocketFrameSize(data.maxMessageBytes())
                .setMaxWebSocketMessageSize(data.maxMessageBytes());
    }

    /**
     * Starts the HTTP server.
     *
     * @param maxConnections the connection limit; further connections are rejected
     * @param router contains the other routes
     * @param report called on the event loop for each request; must not block
     * @param metrics renders all metrics as text; called on a worker thread
     */
    static Future<HttpServer> listen(
            Vertx vertx,
            HttpServerOptions options,
            int maxConnections,
            ApiRouter router,
            Supplier<Report> report,
            Supplier<String> metrics) {
        ConnectionLimiter limit = new ConnectionLimiter("HTTP", maxConnections);
        UnsentBytesLimiter unsent = new UnsentBytesLimiter(new ByteBudget(MAX_UNSENT_BYTES));
        router.get("/health", Operation.MONITOR).handler(context -> {
            Report current = report.get();
            HttpResponses.json(context.request(), current.healthy() ? 200 : 503, current.details());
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
        router.get("/metrics", Operation.MONITOR).handler(context -> vertx.executeBlocking(metrics::get)
                .onSuccess(text -> {
                    context.response().putHeader(HttpHeaders.CONTENT_TYPE, Metrics.CONTENT_TYPE);
                    var unused = HttpResponses.end(context.request(), text);
                })
                .onFailure(context::fail));
        PravegaHealthRoutes.mount(router, () -> report.get().healthy());
        DebugRoutes.mount(router, vertx, Version.current());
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
        return vertx.createHttpServer(options)
                .connectionHandler(connection -> accept(connection, limit, unsent))
                .requestHandler(router)
                .listen();
    }

    private static void accept(HttpConnection connection, ConnectionLimiter limit, UnsentBytesLimiter unsent) {
        if (limit.tryReserve(connection.remoteAddress())) {
            Channels.limitReadBatch(connection);
            Channels.copyInput(connection);
            unsent.register(Channels.of(connection));
            Channels.of(connection).closeFuture().addListener(closed -> limit.release());
        } else {
            var unused = connection.close();
        }
    }
}
