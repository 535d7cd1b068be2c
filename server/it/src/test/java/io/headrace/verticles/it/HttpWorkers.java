/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;

/** Threads that fetch and answer a group's events, and send each request to the next gateway, as a round-robin proxy would. */
final class HttpWorkers implements AutoCloseable {
    /** The short wait lets the workers stop soon. The short timeout ends a delivery that a killed gateway has received. */
    private static final JsonObject FETCH = JsonObject.of("wait", 1, "ackTimeout", 30);

    private record Response(int status, String body) {}

    private final HttpClient http;
    private final List<RequestOptions> gateways;
    private final Function<JsonObject, CompletableFuture<Void>> handler;
    private final AtomicInteger requests = new AtomicInteger();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<CompletableFuture<Void>> workers;
    private volatile boolean isStopping;

    /**
     * Starts the workers.
     *
     * @param gateways the group's URL on each gateway, with the headers to send
     * @param handler processes an event
     */
    HttpWorkers(
            HttpClient http,
            List<RequestOptions> gateways,
            int count,
            Function<JsonObject, CompletableFuture<Void>> handler) {
        this.http = http;
        this.gateways = gateways;
        this.handler = handler;
        this.workers = Stream.generate(() -> CompletableFuture.runAsync(this::work, threads))
                .limit(count)
                .toList();
    }

    /** Throws the error of a worker that has ended. */
    void checkRunning() {
        workers.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
    }

    /** Waits until the workers have answered their deliveries. */
    @Override
    public void close() {
        isStopping = true;
        threads.shutdown();
        workers.forEach(CompletableFuture::join);
    }

    private void work() {
        while (!isStopping) {
            for (Object element : post("fetch", FETCH).getJsonArray("events", new JsonArray())) {
                JsonObject event = (JsonObject) element;
                String answer = handler.apply(event)
                        .handle((done, error) -> error == null ? "ack" : "nack")
                        .join();
                var unused = post(answer, JsonObject.of("delivery", event.getString("delivery")));
            }
        }
    }

    private JsonObject post(String action, JsonObject body) {
        do {
            RequestOptions gateway = gateways.get(requests.getAndIncrement() % gateways.size());
            Response response = http.request(new RequestOptions(gateway)
                            .setMethod(HttpMethod.POST)
                            .setURI(gateway.getURI() + "/" + action))
                    .compose(request -> request.send(body.toBuffer())
                            .compose(head -> head.body().map(text -> new Response(head.statusCode(), text.toString()))))
                    .recover(cause -> Future.succeededFuture(new Response(503, cause.toString())))
                    .await();
            assertThat(response.status).as(response.body).isIn(200, 409, 503);
            if (response.status != 503) {
                return new JsonObject(response.body);
            }
        } while (!isStopping);
        return new JsonObject();
    }
}
