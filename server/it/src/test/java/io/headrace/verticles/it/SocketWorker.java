/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.http.WebSocketConnectOptions;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A WebSocket reader that processes one event at a time, and reconnects to the next gateway, as behind a round-robin proxy. */
final class SocketWorker implements AutoCloseable {
    private static final long RECONNECT_MILLIS = 100;

    /** The errors that have ended a membership. */
    final List<JsonObject> errors = new CopyOnWriteArrayList<>();

    private final Context context;
    private final WebSocketClient client;
    private final List<String> gateways;
    private final JsonObject join;
    private final Function<JsonObject, CompletableFuture<Void>> handler;
    private volatile boolean isClosed;

    /** @param gateways as {@code http://host:port}, starting at index {@code first} */
    SocketWorker(
            Vertx vertx,
            List<String> gateways,
            int first,
            String group,
            Function<JsonObject, CompletableFuture<Void>> handler) {
        this.context = vertx.getOrCreateContext();
        this.client = vertx.createWebSocketClient();
        this.gateways = gateways;
        this.join = JsonObject.of("op", "join", "id", "g", "group", group, "reader", "socket-" + first, "permits", 1);
        this.handler = handler;
        context.runOnContext(nothing -> connect(first));
    }

    private void connect(int index) {
        if (isClosed) {
            return;
        }
        Runnable reconnect = () -> context.owner().setTimer(RECONNECT_MILLIS, timer -> connect(index + 1));
        client.connect(new WebSocketConnectOptions()
                        .setAbsoluteURI(gateways.get(index % gateways.size()).replace("http", "ws") + "/v1/socket"))
                .onComplete(
                        socket -> socket.closeHandler(closed -> reconnect.run())
                                .textMessageHandler(text -> receive(socket, new JsonObject(text)))
                                .writeTextMessage(join.encode()),
                        cause -> reconnect.run());
    }

    private void receive(WebSocket socket, JsonObject message) {
        String op = message.getString("op");
        if (op.equals("event")) {
            Future.fromCompletionStage(handler.apply(message), context).onComplete(result -> {
                socket.writeTextMessage(JsonObject.of(
                                "op",
                                result.succeeded() ? "ack" : "nack",
                                "id",
                                "g",
                                "delivery",
                                message.getString("delivery"))
                        .encode());
                socket.writeTextMessage(
                        JsonObject.of("op", "permit", "id", "g", "permits", 1).encode());
            });
        } else if (op.equals("error") && !message.containsKey("field")) {
            errors.add(message);
            socket.close();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        client.close().await();
    }
}
