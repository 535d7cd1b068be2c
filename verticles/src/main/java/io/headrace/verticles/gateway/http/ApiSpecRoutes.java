/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.StaticFiles;

/** Serves the API specifications {@code /v1/openapi.json} and {@code /v1/asyncapi.json}, and the client {@code /v1/client.js}. */
public final class ApiSpecRoutes {
    private ApiSpecRoutes() {}

    public static void mount(ApiRouter router) {
        serve(router, "openapi.json");
        serve(router, "asyncapi.json");
        serveClient(router);
    }

    /** The client is public, because a page cannot add credentials to an import. */
    private static void serveClient(ApiRouter router) {
        String text = StaticFiles.readText("client/client.js");
        router.get("/v1/client.js", Operation.CONNECT).handler(context -> {
            context.response()
                    .putHeader("Content-Type", "text/javascript; charset=utf-8")
                    .putHeader("X-Content-Type-Options", "nosniff")
                    .putHeader("Cache-Control", "no-cache");
            var unused = HttpResponses.end(context.request(), text);
        });
    }

    private static void serve(ApiRouter router, String name) {
        String text = StaticFiles.readText(name);
        router.get("/v1/" + name, Operation.USE_API).handler(context -> {
            context.response().putHeader("Content-Type", "application/json");
            var unused = HttpResponses.end(context.request(), text);
        });
    }
}
