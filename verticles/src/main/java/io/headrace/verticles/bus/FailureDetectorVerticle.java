/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.verticles.cluster.ClusterRegistry;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.FailureDetector;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.net.TcpProbe;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/** Runs a {@link FailureDetector} on the event bus. Once the verticle is deployed, its methods are thread-safe. */
public final class FailureDetectorVerticle extends VerticleBase implements ClusterRegistry.Listener {
    private final FailureDetector detector;

    /**
     * Creates the verticle.
     *
     * @param maxWaitMillis how long {@link #awaitResponse} waits for a silent node
     * @param bus carries the pings
     * @param reporter publishes the nodes that this node cannot connect to; must not block
     * @param evictor removes a node, given by its ID and incarnation, from the registry; must not block
     */
    public FailureDetectorVerticle(
            String nodeId,
            long maxWaitMillis,
            CommandBus<?, ?> bus,
            TcpProbe probe,
            Consumer<Set<String>> reporter,
            ObjLongConsumer<String> evictor) {
        this.detector = new FailureDetector(nodeId, maxWaitMillis, new FailureDetector.Transport() {
            @Override
            public void ping(String node, Runnable onResponse) {
                bus.ping(node, maxWaitMillis).onSuccess(response -> context.runOnContext(v -> onResponse.run()));
            }

            @Override
            public void probe(NodeInfo node, Consumer<Optional<String>> onResult) {
                probe.probe(node.bus()).onSuccess(error -> context.runOnContext(v -> onResult.accept(error)));
            }

            @Override
            public void report(Set<String> nodes) {
                reporter.accept(nodes);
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
        return Future.succeededFuture();
    }

    /** Uses one-shot timers, which do not fire in a burst after a process pause. */
    private void scheduleTick() {
        vertx.setTimer(FailureDetector.TICK_MILLIS, timer -> {
            scheduleTick();
            detector.tick();
        });
    }

    /** See {@link FailureDetector#failures}. */
    public Map<String, FailureDetector.Failure> failures() {
        return detector.failures();
    }

    /** See {@link FailureDetector#hasBrokenLink}. */
    public boolean hasBrokenLink() {
        return detector.hasBrokenLink();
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
