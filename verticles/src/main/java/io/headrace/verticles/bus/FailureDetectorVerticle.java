/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.verticles.cluster.ClusterRegistry;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.ClusteredVertx;
import io.headrace.verticles.cluster.FailureDetector;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.net.TcpProbe;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/** Runs a {@link FailureDetector} on the event bus. Once the verticle is deployed, its methods are thread-safe. */
public final class FailureDetectorVerticle extends VerticleBase implements ClusterRegistry.Listener {
    private static final String SUSPICIONS = "suspicions";

    private final String nodeId;
    private final FailureDetector detector;

    /**
     * Creates the verticle.
     *
     * @param maxWaitMillis how long {@link #awaitResponse} waits for a silent node
     * @param bus carries the pings
     * @param evictor removes a node, given by its ID and incarnation, from the registry; must not block
     */
    public FailureDetectorVerticle(
            String nodeId, long maxWaitMillis, CommandBus<?, ?> bus, TcpProbe probe, ObjLongConsumer<String> evictor) {
        this.nodeId = nodeId;
        this.detector = new FailureDetector(nodeId, maxWaitMillis, new FailureDetector.Transport() {
            @Override
            public void ping(String node, Runnable onResponse) {
                bus.ping(node, maxWaitMillis).onSuccess(response -> context.runOnContext(v -> onResponse.run()));
            }

            @Override
            public void probe(NodeInfo node, Consumer<Boolean> onResult) {
                probe.isRefused(node.bus())
                        .onSuccess(isRefused -> context.runOnContext(v -> onResult.accept(isRefused)));
            }

            @Override
            public void sendSuspicion(String observer, String node, long incarnation) {
                vertx.eventBus()
                        .send(
                                ClusteredVertx.address(SUSPICIONS, observer),
                                JsonObject.of("node", node, "incarnation", incarnation));
            }

            @Override
            public void evict(String node, long incarnation) {
                evictor.accept(node, incarnation);
            }
        });
    }

    @Override
    public Future<?> start() {
        scheduleTick();
        return vertx.eventBus()
                .consumer(ClusteredVertx.address(SUSPICIONS, nodeId), this::onSuspicion)
                .completion();
    }

    /** Uses one-shot timers, which do not fire in a burst after a process pause. */
    private void scheduleTick() {
        vertx.setTimer(FailureDetector.TICK_MILLIS, timer -> {
            scheduleTick();
            detector.tick();
        });
    }

    private void onSuspicion(Message<Object> message) {
        if (message.body() instanceof JsonObject body
                && body.getValue("node") instanceof String node
                && body.getValue("incarnation") instanceof Number incarnation) {
            detector.onSuspicion(node, incarnation.longValue());
        }
    }

    /** See {@link FailureDetector#awaitResponse}. The stage completes on the verticle's event loop and never fails. */
    public CompletionStage<Void> awaitResponse(String node) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        context.runOnContext(v -> detector.awaitResponse(node, () -> done.complete(null)));
        return done;
    }

    @Override
    public void onViewChanged(ClusterView view) {
        context.runOnContext(v -> detector.onViewChanged(view));
    }

    @Override
    public void onSessionLost() {
        context.runOnContext(v -> detector.onSessionLost());
    }
}
