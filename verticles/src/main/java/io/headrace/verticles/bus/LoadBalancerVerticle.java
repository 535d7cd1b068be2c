/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.verticles.cluster.AssignmentCoordinator;
import io.headrace.verticles.cluster.ClusterRegistry;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.ClusteredVertx;
import io.headrace.verticles.cluster.NodeLoad;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.Message;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Reports this node's load on the event bus and runs its {@link AssignmentCoordinator}. Once the verticle is deployed,
 * its methods are thread-safe.
 */
public final class LoadBalancerVerticle extends VerticleBase implements ClusterRegistry.Listener {
    private static final String LOAD = "load";
    private static final int BAD_REQUEST = 400;

    private final String nodeId;
    private final Duration interval;
    private final Supplier<NodeLoad> sampler;
    private final AssignmentCoordinator coordinator;

    /**
     * Creates the verticle.
     *
     * @param interval the time between load reports, and between balancing rounds
     * @param sampler returns the load since its previous call; must not block
     */
    public LoadBalancerVerticle(
            String nodeId, Duration interval, Supplier<NodeLoad> sampler, AssignmentCoordinator coordinator) {
        this.nodeId = nodeId;
        this.interval = interval;
        this.sampler = sampler;
        this.coordinator = coordinator;
    }

    @Override
    public Future<?> start() {
        scheduleRound();
        return vertx.eventBus()
                .consumer(ClusteredVertx.address(LOAD, nodeId), this::onReport)
                .completion();
    }

    /** Uses one-shot timers, which do not fire in a burst after a process pause. */
    private void scheduleRound() {
        vertx.setTimer(interval.toMillis(), timer -> {
            scheduleRound();
            NodeLoad load = sampler.get();
            coordinator
                    .activeNode()
                    .ifPresent(node -> vertx.eventBus().send(ClusteredVertx.address(LOAD, node), load.toJson()));
            coordinator.balance();
        });
    }

    private void onReport(Message<Object> message) {
        try {
            coordinator.onLoad(NodeLoad.fromJson(message.body()));
        } catch (IllegalArgumentException e) {
            message.fail(BAD_REQUEST, e.getMessage());
        }
    }

    @Override
    public void onViewChanged(ClusterView view) {
        context.runOnContext(v -> coordinator.onViewChanged(view));
    }

    @Override
    public void onSessionLost() {
        context.runOnContext(v -> coordinator.onSessionLost());
    }
}
