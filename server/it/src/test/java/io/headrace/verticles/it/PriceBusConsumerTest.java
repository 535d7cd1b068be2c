/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the event bus consumer that the guide lists, with this test in the role of the bridge. */
final class PriceBusConsumerTest {
    private final Vertx vertx = Vertx.vertx();

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    void rejectsEventWhoseUpsertFailsOnAnotherThread() throws Exception {
        ExampleConsumers.compile(Path.of("../../verticles/examples/PriceBusConsumer.java"), directory);
        try (URLClassLoader classes =
                new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
            String inbox = deploy(classes, (key, value) -> failingAfterFirstUse());
            JsonObject event = JsonObject.of("delivery", "d1", "key", "tea", "text", "4");

            JsonObject reply = vertx.eventBus()
                    .<JsonObject>request(inbox, JsonObject.of("events", JsonArray.of(event)))
                    .await()
                    .body();

            assertThat(reply.getJsonArray("nack"))
                    .extracting(nack -> ((JsonObject) nack).getString("delivery"))
                    .containsExactly("d1");
        }
    }

    /** Returns the address with which the consumer has joined. */
    private String deploy(ClassLoader classes, BiFunction<String, String, Future<?>> upsert) throws Exception {
        CompletableFuture<String> inbox = new CompletableFuture<>();
        vertx.eventBus().<JsonObject>consumer("headrace.join", join -> {
            inbox.complete(join.body().getString("address"));
            join.reply(null);
        });
        vertx.deployVerticle((Deployable) classes.loadClass("PriceBusConsumer")
                        .getConstructors()[0]
                        .newInstance(upsert))
                .await();
        return inbox.join();
    }

    /** The first listener of the result is queued on the event loop, whereas a second one runs immediately. */
    private Future<?> failingAfterFirstUse() {
        CompletableFuture<Void> stored = new CompletableFuture<>();
        Future<Void> result = Future.fromCompletionStage(stored, vertx.getOrCreateContext());
        return (Future<?>) Proxy.newProxyInstance(
                Future.class.getClassLoader(), new Class<?>[] {Future.class}, (proxy, method, arguments) -> {
                    Object returned = method.invoke(result, arguments);
                    Thread database = new Thread(() ->
                            stored.completeExceptionally(new IllegalStateException("the database is unavailable")));
                    database.start();
                    database.join();
                    return returned;
                });
    }
}
