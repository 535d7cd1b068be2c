/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.client.Credentials;
import io.headrace.verticles.gateway.HttpAnswers;
import io.headrace.verticles.net.Endpoint;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Proxies {@code /health}, {@code /metrics/history} and {@code /v1/doctor} to the node given in the {@code node}
 * parameter, so that one node's console can show the whole cluster. A caller authorized on this node may query all
 * others.
 */
final class NodeRelay {
    private static final List<String> PATHS = List.of("/health", "/metrics/history", "/v1/doctor");
    private static final int LIMIT_MILLIS = 5_000;
    private static final String NODE = "node";

    private final String me;
    private final Function<String, @Nullable Endpoint> httpOf;
    private final Optional<Credentials> own;
    private final HttpClient client;

    private NodeRelay(Vertx vertx, String me, Function<String, @Nullable Endpoint> httpOf, ServerSecurity security) {
        this.me = me;
        this.httpOf = httpOf;
        this.own = security.own();
        HttpClientOptions options = new HttpClientOptions()
                .setConnectTimeout(LIMIT_MILLIS)
                .setSsl(security.tls().isOn());
        security.authority()
                .map(Path::toString)
                .ifPresent(file -> options.setTrustOptions(new PemTrustOptions().addCertPath(file)));
        this.client = vertx.createHttpClient(options);
    }

    /**
     * Registers the routes. Call before mounting the local handlers for the same paths.
     *
     * @param me this node's ID
     * @param httpOf returns a node's HTTP address, or null if the node is not live
     */
    static void mount(
            Router router,
            Vertx vertx,
            String me,
            Function<String, @Nullable Endpoint> httpOf,
            ServerSecurity security) {
        NodeRelay relay = new NodeRelay(vertx, me, httpOf, security);
        PATHS.forEach(path -> router.get(path).handler(relay::answer));
    }

    private void answer(RoutingContext context) {
        String node = context.queryParams().get(NODE);
        if (node == null || node.equals(me)) {
            context.next();
            return;
        }
        Endpoint there = httpOf.apply(node);
        if (there == null || there.port() == 0) {
            HttpAnswers.problem(context.request(), 404, "node " + node + " is not running or has no HTTP listener");
            return;
        }
        ask(there, context)
                .onSuccess(json -> HttpAnswers.json(context.request(), 200, json))
                .onFailure(cause -> HttpAnswers.problem(
                        context.request(), 503, "request to node " + node + " failed: " + cause.getMessage()));
    }

    private Future<JsonObject> ask(Endpoint there, RoutingContext context) {
        RequestOptions options = new RequestOptions()
                .setMethod(HttpMethod.GET)
                .setHost(there.host())
                .setPort(there.port())
                .setURI(context.request().uri())
                .setTimeout(LIMIT_MILLIS);
        own.ifPresent(credentials -> options.putHeader("Authorization", credentials.authorization()));
        // Ignore the status: a node that is not ready responds with 503, and the caller needs the reason in the body.
        return client.request(options)
                .compose(HttpClientRequest::send)
                .compose(HttpClientResponse::body)
                .map(body -> new JsonObject(body.toString()));
    }
}
