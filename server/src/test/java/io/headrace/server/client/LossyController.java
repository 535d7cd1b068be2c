/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.client;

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
final class LossyController implements AutoCloseable {
    private final Vertx vertx = Vertx.vertx();
    private final HttpClient client = vertx.createHttpClient(
            new HttpClientOptions().setProtocolVersion(HttpVersion.HTTP_2).setHttp2ClearTextUpgrade(false));
    private final AtomicInteger lost = new AtomicInteger();
    private final URI controller;
    private final String method;
    private final boolean isUnknown;
    private final HttpServer listening;
    private volatile boolean isHealed;

    private LossyController(URI controller, String method, boolean isUnknown) {
        this.controller = controller;
        this.method = method;
        this.isUnknown = isUnknown;
        this.listening = vertx.createHttpServer()
                .requestHandler(this::forward)
                .listen(0, "127.0.0.1")
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    static LossyController before(URI controller, String method) {
        return new LossyController(controller, method, false);
    }

    /** Simulates an older server that does not implement the method. */
    static LossyController without(URI controller, String method) {
        return new LossyController(controller, method, true);
    }

    URI address() {
        return URI.create("tcp://127.0.0.1:" + listening.actualPort());
    }

    /** Returns the number of dropped responses. */
    int lost() {
        return lost.get();
    }

    /** Stops dropping responses. */
    void heal() {
        isHealed = true;
    }

    private void forward(HttpServerRequest question) {
        String uri = isUnknown && isMeant(question) ? question.uri() + "OfLaterVersions" : question.uri();
        question.body()
                .compose(body -> client.request(question.method(), controller.getPort(), controller.getHost(), uri)
                        .compose(forwarded -> {
                            forwarded.putHeader("content-type", question.getHeader("content-type"));
                            forwarded.putHeader("te", "trailers");
                            return forwarded.send(body);
                        }))
                .compose(answer -> answer.body().onSuccess(body -> answer(question, answer, body)))
                .onFailure(cause -> question.response().reset());
    }

    private boolean isMeant(HttpServerRequest question) {
        return question.path().endsWith("/" + method);
    }

    private void answer(HttpServerRequest question, HttpClientResponse answer, Buffer body) {
        HttpServerResponse response = question.response();
        if (!isHealed && !isUnknown && isMeant(question)) {
            lost.incrementAndGet();
            response.reset();
            return;
        }
        response.headers().setAll(answer.headers());
        response.trailers().setAll(answer.trailers());
        response.end(body);
    }

    @Override
    public void close() {
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }
}
