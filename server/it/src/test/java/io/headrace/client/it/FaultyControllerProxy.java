/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.net.URI;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A proxy for the controller listener that injects faults into one gRPC method. It either forwards calls and drops
 * their responses until healed, or makes the method appear unimplemented.
 */
final class FaultyControllerProxy implements AutoCloseable {
    private final Vertx vertx = Vertx.vertx();
    private final HttpClient client = vertx.createHttpClient(
            new HttpClientOptions().setProtocolVersion(HttpVersion.HTTP_2).setHttp2ClearTextUpgrade(false));
    private final AtomicInteger dropped = new AtomicInteger();
    private final URI controller;
    private final String method;
    private final boolean isUnimplemented;
    private final HttpServer server;
    private volatile boolean isHealed;

    private FaultyControllerProxy(URI controller, String method, boolean isUnimplemented) {
        this.controller = controller;
        this.method = method;
        this.isUnimplemented = isUnimplemented;
        this.server = vertx.createHttpServer()
                .requestHandler(this::forward)
                .listen(0, "127.0.0.1")
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    static FaultyControllerProxy droppingResponses(URI controller, String method) {
        return new FaultyControllerProxy(controller, method, false);
    }

    /** Simulates an older server that does not implement the method. */
    static FaultyControllerProxy withoutMethod(URI controller, String method) {
        return new FaultyControllerProxy(controller, method, true);
    }

    URI address() {
        return URI.create("tcp://127.0.0.1:" + server.actualPort());
    }

    /** Returns the number of dropped responses. */
    int droppedResponses() {
        return dropped.get();
    }

    /** Stops dropping responses. */
    void heal() {
        isHealed = true;
    }

    private void forward(HttpServerRequest request) {
        String uri = isUnimplemented && matchesMethod(request) ? request.uri() + "OfLaterVersions" : request.uri();
        request.body()
                .compose(body -> client.request(request.method(), controller.getPort(), controller.getHost(), uri)
                        .compose(forwarded -> {
                            forwarded.putHeader("content-type", request.getHeader("content-type"));
                            forwarded.putHeader("te", "trailers");
                            return forwarded.send(body);
                        }))
                .compose(upstream -> upstream.body().onSuccess(body -> respond(request, upstream, body)))
                .onFailure(cause -> request.response().reset());
    }

    private boolean matchesMethod(HttpServerRequest request) {
        return request.path().endsWith("/" + method);
    }

    private void respond(HttpServerRequest request, HttpClientResponse upstream, Buffer body) {
        HttpServerResponse response = request.response();
        if (!isHealed && !isUnimplemented && matchesMethod(request)) {
            dropped.incrementAndGet();
            response.reset();
            return;
        }
        response.headers().setAll(upstream.headers());
        response.trailers().setAll(upstream.trailers());
        response.end(body);
    }

    @Override
    public void close() {
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }
}
