/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;

/**
 * Restricts browser requests to the server's own origin and the configured origins. Other clients send no Origin header
 * and are not affected. Without this check, any web page could publish to a server on the visitor's machine.
 *
 * <p>Vert.x's {@code CorsHandler} is a route, so it would miss the responses that are sent before routing. Immutable.
 */
public final class CorsPolicy {
    private static final String PREFLIGHT_MAX_AGE_SECONDS = "600";

    private final Set<String> allowed;

    /** @param allowed origins such as {@code https://shop.example} */
    public CorsPolicy(Set<String> allowed) {
        this.allowed = Set.copyOf(allowed);
    }

    /** Answers preflight requests and rejects other origins. Must be mounted before authentication. */
    public void mount(Router router) {
        // A route for OPTIONS on all paths would turn every 404 into a 405.
        router.route().handler(this::answerPreflight);
        router.route("/v1/*").handler(this::checkOrigin);
    }

    /** Lets an allowed origin read the response, whatever its status will be. */
    void addHeaders(HttpServerRequest request) {
        if (!allowed.isEmpty()) {
            request.response().putHeader("Vary", "Origin");
        }
        if (isAllowed(request)) {
            request.response()
                    .putHeader("Access-Control-Allow-Origin", request.getHeader("Origin"))
                    .putHeader("Access-Control-Expose-Headers", "ETag, Allow, WWW-Authenticate, Retry-After");
        }
    }

    private void answerPreflight(RoutingContext context) {
        if (context.request().method().equals(HttpMethod.OPTIONS)
                && isAllowed(context.request())
                && context.request().headers().contains("Access-Control-Request-Method")) {
            var unused = context.response()
                    .setStatusCode(204)
                    .putHeader("Access-Control-Allow-Methods", "GET, POST, PUT, DELETE")
                    .putHeader(
                            "Access-Control-Allow-Headers",
                            "Authorization, Cache-Control, Content-Type, Last-Event-ID, If-Match, If-None-Match")
                    .putHeader("Access-Control-Max-Age", PREFLIGHT_MAX_AGE_SECONDS)
                    .end();
        } else {
            context.next();
        }
    }

    private void checkOrigin(RoutingContext context) {
        HttpServerRequest request = context.request();
        String origin = request.getHeader("Origin");
        if (origin == null || isAllowed(request) || isSameOrigin(origin, request)) {
            context.next();
        } else {
            HttpResponses.problem(
                    request, 403, "origin " + origin + " is not allowed; add it to the http-origins setting");
        }
    }

    private boolean isAllowed(HttpServerRequest request) {
        String origin = request.getHeader("Origin");
        return origin != null && allowed.contains(origin);
    }

    private static boolean isSameOrigin(String origin, HttpServerRequest request) {
        String host = request.getHeader("Host");
        return host != null && (origin.equals("http://" + host) || origin.equals("https://" + host));
    }
}
