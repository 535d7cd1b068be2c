/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.debug;

import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.RoutingContext;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Serves JVM diagnostics at {@code /debug/process}, {@code /debug/threads} and {@code /debug/heap} to local,
 * non-browser clients. Handles one request at a time because some diagnostics pause the JVM. Thread-safe.
 */
public final class DebugRoutes {
    private static final List<String> BROWSER_AND_PROXY_HEADERS =
            List.of("Origin", "Sec-Fetch-Site", "Forwarded", "X-Forwarded-For", "X-Real-IP");

    private final Vertx vertx;
    private final AtomicBoolean isBusy = new AtomicBoolean();

    public DebugRoutes(Vertx vertx) {
        this.vertx = vertx;
    }

    /** Adds the routes. */
    public void mount(ApiRouter router, String version) {
        serve(
                router,
                "process",
                "application/json",
                () -> JvmDiagnostics.process(version).encodePrettily() + "\n");
        serve(router, "threads", "text/plain; charset=utf-8", JvmDiagnostics::threads);
        serve(router, "heap", "text/plain; charset=utf-8", JvmDiagnostics::heap);
    }

    private void serve(ApiRouter router, String name, String type, Supplier<String> text) {
        router.get("/debug/" + name, Operation.ADMINISTER).handler(context -> {
            if (!isLocal(context.request())) {
                HttpResponses.problem(
                        context.request(), 403, "debug endpoints are available only to local, non-browser clients");
            } else if (!isBusy.compareAndSet(false, true)) {
                HttpResponses.problem(context.request(), 503, "another debug request is in progress; retry shortly");
            } else {
                respond(context, type, text);
            }
        });
    }

    private void respond(RoutingContext context, String type, Supplier<String> text) {

        vertx.executeBlocking(text::get)
                .onComplete(done -> isBusy.set(false))
                .onSuccess(body -> context.response()
                        .putHeader("Content-Type", type)
                        .putHeader("Cache-Control", "no-store")
                        .end(body))
                .onFailure(context::fail);
    }

    /**
     * Returns whether the request comes directly from a local program. Browsers and proxies are recognized by the
     * headers in {@link #BROWSER_AND_PROXY_HEADERS}: every browser sends one of the first two, and proxies send the others.
     */
    private static boolean isLocal(HttpServerRequest request) {
        SocketAddress peer = request.remoteAddress();
        SocketAddress local = request.localAddress();
        boolean isBrowserOrProxy = BROWSER_AND_PROXY_HEADERS.stream().anyMatch(name -> request.getHeader(name) != null);
        return !isBrowserOrProxy
                && peer != null
                && local != null
                && (isLoopback(peer.hostAddress())
                        || String.valueOf(peer.hostAddress()).equals(local.hostAddress()));
    }

    private static boolean isLoopback(String address) {
        try {
            return InetAddress.getByName(address).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
