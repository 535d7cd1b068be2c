/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.verticles.gateway.ProblemException;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.CorsHandler;
import java.util.List;
import java.util.Set;

/**
 * Restricts browser requests to the server's own origin and the configured origins. Other clients send no Origin header
 * and are not affected. Without this check, any web page could publish to a server on the visitor's machine.
 */
final class OriginValidator {
    private final Set<String> allowed;
    private final CorsHandler cors;

    OriginValidator(Set<String> allowed) {
        this.allowed = allowed;
        this.cors = CorsHandler.create()
                .addOrigins(List.copyOf(allowed))
                .allowedMethods(Set.of(HttpMethod.GET, HttpMethod.POST, HttpMethod.PUT, HttpMethod.DELETE))
                .allowedHeaders(Set.of("Authorization", "Content-Type", "Last-Event-ID", "If-Match", "If-None-Match"))
                .exposedHeaders(Set.of("ETag"));
    }

    void check(RoutingContext context) {
        HttpServerRequest request = context.request();
        String origin = request.getHeader("Origin");
        if (origin == null || isSameOrigin(origin, request)) {
            context.next();
        } else if (allowed.contains(origin)) {
            cors.handle(context);
        } else {
            throw new ProblemException(403, "origin " + origin + " is not allowed; add it to the http-origins setting");
        }
    }

    private static boolean isSameOrigin(String origin, HttpServerRequest request) {
        String host = request.getHeader("Host");
        return host != null && (origin.equals("http://" + host) || origin.equals("https://" + host));
    }
}
