/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.verticles.vertx.Channels;
import io.headrace.verticles.vertx.VertxInternals;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;

/** Writes HTTP responses. Must be called on the request's event loop. */
public final class HttpResponses {
    private static final String JSON = "application/json";
    private static final String PROBLEM = "application/problem+json";

    private HttpResponses() {}

    /** Sends a JSON response. The future completes when the response has been written to the socket. */
    public static Future<Void> json(HttpServerRequest request, int status, JsonObject body) {
        return json(request, status, body.encodePrettily());
    }

    /** Sends JSON that is already encoded. */
    public static Future<Void> json(HttpServerRequest request, int status, String json) {
        return end(request, status, JSON, json);
    }

    /** Sends JSON in UTF-8 with status 200, without copying it. */
    public static Future<Void> json(HttpServerRequest request, byte[] json) {
        if (request.response().ended()) {
            return Future.succeededFuture();
        }
        request.response().putHeader("Content-Type", JSON).putHeader("Cache-Control", "no-store");
        return UnsentBytesLimiter.trackWrite(
                Channels.of(request.connection()),
                json.length,
                request.response().end(VertxInternals.wrap(json)));
    }

    /** Sends an error response as problem details (RFC 9457). */
    public static void problem(HttpServerRequest request, int status, String detail) {
        problem(request, status, detail, new JsonObject());
    }

    /** Sends problem details with extension members. */
    public static void problem(HttpServerRequest request, int status, String detail, JsonObject extensions) {
        JsonObject body = new JsonObject()
                .put("title", HttpResponseStatus.valueOf(status).reasonPhrase())
                .put("status", status)
                .put("detail", detail)
                .mergeIn(extensions);
        var unused = end(request, status, PROBLEM, body.encodePrettily());
    }

    private static Future<Void> end(HttpServerRequest request, int status, String type, String json) {
        if (request.response().ended()) {
            // A timeout response has already been sent.
            return Future.succeededFuture();
        }
        if ((status == 429 || status == 503) && !request.response().headers().contains("Retry-After")) {
            request.response().putHeader("Retry-After", "1");
        }
        String text = json + "\n";
        request.response().setStatusCode(status).putHeader("Content-Type", type).putHeader("Cache-Control", "no-store");
        if (request.method().equals(HttpMethod.HEAD)) {
            int length = text.getBytes(StandardCharsets.UTF_8).length;
            request.response().putHeader("Content-Length", Integer.toString(length));
            return request.response().end();
        }
        return end(request, text);
    }

    /** Ends the response. The future completes when it has been written to the socket. */
    public static Future<Void> end(HttpServerRequest request, String text) {
        return UnsentBytesLimiter.trackWrite(
                Channels.of(request.connection()),
                text.length(),
                request.response().end(text));
    }
}
