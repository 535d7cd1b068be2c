/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.testkit.net.FaultProxy;
import io.headrace.testkit.net.FaultProxy.Direction;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;

/** A proxy between a source and the controller that detects, and optionally delays, requests for one stream. */
final class ControllerProxy implements AutoCloseable {
    private final FaultProxy proxy;
    private final String stream;
    private volatile CountDownLatch released = new CountDownLatch(0);
    private volatile boolean receivedRequest;

    /**
     * Starts the proxy.
     *
     * @param stream the stream name without its scope
     */
    ControllerProxy(String controller, String stream) {
        this.stream = stream;
        this.proxy = FaultProxy.to(URI.create(controller).getPort());
        proxy.intercept(() -> this::forward);
    }

    String address() {
        return "tcp://" + proxy.address();
    }

    private boolean forward(Direction direction, byte[] bytes, OutputStream receiver)
            throws IOException, InterruptedException {
        if (direction == Direction.TO_SERVER && new String(bytes, StandardCharsets.ISO_8859_1).contains(stream)) {
            receivedRequest = true;
            released.await();
        }
        receiver.write(bytes);
        return true;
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
        released = new CountDownLatch(1);
    }

    void release() {
        released.countDown();
    }

    @Override
    public void close() {
        proxy.close();
    }
}
