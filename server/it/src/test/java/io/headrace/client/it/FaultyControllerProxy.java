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
 * A proxy for the controller listener that injects faults into one gRPC method. It forwards calls and drops
 * their responses until healed, or makes the server appear older.
 */
final class FaultyControllerProxy implements AutoCloseable {
    private enum Fault {
        DROP_RESPONSE,
        UNIMPLEMENTED,
        CLEAR_LAST_FLAG
    }

    private final Vertx vertx = Vertx.vertx();
    private final HttpClient client = vertx.createHttpClient(
            new HttpClientOptions().setProtocolVersion(HttpVersion.HTTP_2).setHttp2ClearTextUpgrade(false));
    private final AtomicInteger dropped = new AtomicInteger();
    private final URI controller;
    private final String method;
    private final Fault fault;
    private final HttpServer server;
    private volatile boolean isHealed;

    private FaultyControllerProxy(URI controller, String method, Fault fault) {
        this.controller = controller;
        this.method = method;
        this.fault = fault;
        this.server = vertx.createHttpServer()
                .requestHandler(this::forward)
                .listen(0, "127.0.0.1")
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    static FaultyControllerProxy droppingResponses(URI controller, String method) {
        return new FaultyControllerProxy(controller, method, Fault.DROP_RESPONSE);
    }

    /** Simulates an older server that does not implement the method. */
    static FaultyControllerProxy withoutMethod(URI controller, String method) {
        return new FaultyControllerProxy(controller, method, Fault.UNIMPLEMENTED);
    }

    /** Simulates an older server that does not set the last field of the method's response, which must be a boolean. */
    static FaultyControllerProxy withoutLastFlag(URI controller, String method) {
        return new FaultyControllerProxy(controller, method, Fault.CLEAR_LAST_FLAG);
    }

    URI address() {
        return URI.create("tcp://127.0.0.1:" + server.actualPort());
    }

    /** Returns the number of dropped responses. */
    int droppedResponses() {
        return dropped.get();
    }

    /** Stops dropping or changing responses. */
    void heal() {
        isHealed = true;
    }

    private void forward(HttpServerRequest request) {
        String uri = fault == Fault.UNIMPLEMENTED && matchesMethod(request)
                ? request.uri() + "OfLaterVersions"
                : request.uri();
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
        if (!isHealed && fault == Fault.DROP_RESPONSE && matchesMethod(request)) {
            dropped.incrementAndGet();
            response.reset();
            return;
        }
        if (!isHealed && fault == Fault.CLEAR_LAST_FLAG && matchesMethod(request)) {
            body.setByte(body.length() - 1, (byte) 0);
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
