/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.security.Operation;
import java.util.List;
import java.util.Map;

/**
 * Serves the web console at {@code /}. The console uses only the public {@code /v1}, {@code /health} and
 * {@code /metrics} endpoints. Its files are built from {@code verticles/console}.
 */
public final class ConsoleRoutes {
    /** Forbids external and inline content, so that stream data cannot be injected into the page. */
    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
                    + "form-action 'none'; frame-ancestors 'none'";

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml",
            "txt", "text/plain; charset=utf-8");

    private static final List<String> FILES = List.of("console.css", "console.js", "icon.svg", "licences.txt");

    private ConsoleRoutes() {}

    /** Registers routes for the page and its assets, which are kept in memory. */
    public static void mount(ApiRouter router) {
        serve(router, "/", "index.html");
        FILES.forEach(name -> serve(router, "/console/" + name, name));
    }

    private static void serve(ApiRouter router, String path, String name) {
        String text = StaticFiles.readText("console/" + name);
        String type = TYPES.get(name.substring(name.indexOf('.') + 1));
        router.get(path, Operation.CONNECT).handler(context -> {
            context.response()
                    .putHeader("Content-Type", type)
                    .putHeader("Content-Security-Policy", CONTENT_SECURITY_POLICY)
                    .putHeader("X-Content-Type-Options", "nosniff")
                    .putHeader("Referrer-Policy", "no-referrer")
                    // The files change between server versions.
                    .putHeader("Cache-Control", "no-cache");
            var unused = HttpResponses.end(context.request(), text);
        });
    }
}
