/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Serves the health endpoints of Pravega's controller, for existing scripts and probes. The status code is always 200;
 * the body carries the health status.
 */
final class PravegaHealthRoutes {
    private PravegaHealthRoutes() {}

    /** @param isReady returns whether the server is ready; must not block */
    static void mount(ApiRouter router, BooleanSupplier isReady) {
        router.get("/ping", Operation.CONNECT)
                .handler(context -> context.response().end());
        serve(
                router,
                "/v1/health",
                Operation.CONNECT,
                () -> new JsonObject()
                        .put("name", "controller")
                        .put("status", status(isReady))
                        .put("readiness", isReady.getAsBoolean())
                        .put("liveness", true)
                        .put("details", new JsonObject())
                        .put("children", new JsonObject()));
        serve(router, "/v1/health/details", Operation.ADMINISTER, JsonObject::new);
        serve(router, "/v1/health/status", Operation.CONNECT, () -> status(isReady));
        serve(router, "/v1/health/readiness", Operation.CONNECT, isReady::getAsBoolean);
        serve(router, "/v1/health/liveness", Operation.CONNECT, () -> true);
    }

    private static String status(BooleanSupplier isReady) {
        return isReady.getAsBoolean() ? "UP" : "DOWN";
    }

    private static void serve(ApiRouter router, String path, Operation operation, Supplier<Object> body) {
        router.get(path, operation)
                .handler(context -> context.response()
                        .putHeader("Content-Type", "application/json")
                        .putHeader("Cache-Control", "no-store")
                        .end(Json.encode(body.get())));
    }
}
