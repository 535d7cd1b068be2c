/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

/** A proxy between a source and the controller that detects, and optionally delays, requests for one stream. */
final class ControllerProxy implements AutoCloseable {
    private final Vertx vertx = Vertx.vertx();
    private final NetClient client = vertx.createNetClient();
    private final URI controller;
    private final String stream;
    private final int port;
    private volatile CompletableFuture<Boolean> released = CompletableFuture.completedFuture(true);
    private volatile boolean receivedRequest;

    /**
     * Starts the proxy.
     *
     * @param stream the stream name without its scope
     */
    ControllerProxy(String controller, String stream) {
        this.controller = URI.create(controller);
        this.stream = stream;
        this.port = vertx.createNetServer()
                .connectHandler(this::forward)
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
    }

    String address() {
        return "tcp://127.0.0.1:" + port;
    }

    private void forward(NetSocket source) {
        source.pause();
        client.connect(controller.getPort(), controller.getHost())
                .onFailure(cause -> source.close())
                .onSuccess(server -> {
                    var unused = server.pipeTo(source);
                    source.closeHandler(closed -> server.close());
                    source.handler(bytes -> relay(bytes, source, server)).resume();
                });
    }

    private void relay(Buffer bytes, NetSocket source, NetSocket server) {
        source.pause();
        Runnable forward = () -> server.write(bytes).onComplete(written -> source.resume());
        if (bytes.toString(StandardCharsets.ISO_8859_1).contains(stream)) {
            receivedRequest = true;
            var unused = released.thenRun(forward);
        } else {
            forward.run();
        }
    }

    /** Resets {@link #receivedRequest()}. */
    void reset() {
        receivedRequest = false;
    }

    boolean receivedRequest() {
        return receivedRequest;
    }

    /** Delays requests until {@link #release} is called. */
    void hold() {
        released = new CompletableFuture<>();
    }

    void release() {
        released.complete(true);
    }

    @Override
    public void close() {
        vertx.close().await();
    }
}
