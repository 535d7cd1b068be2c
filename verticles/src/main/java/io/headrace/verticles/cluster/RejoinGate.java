/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.verticles.cluster.PartitionAssignment.Member;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives other nodes time to register again after this node has lost its session. A ZooKeeper outage ends all sessions, and
 * the first node to return would otherwise take over every partition. For a few seconds, views therefore also contain the
 * nodes of the last view before the loss. Thread-safe.
 */
public final class RejoinGate implements ClusterRegistry.Listener {
    /** Covers one connection attempt to a ZooKeeper server that does not respond. */
    static final long GRACE_MILLIS = 3_000;

    private final String nodeId;
    private final ClusterRegistry.Listener listener;
    private final BiConsumer<Long, Runnable> scheduler;
    private Map<String, NodeInfo> expected = Map.of();
    private @Nullable ClusterView latest;

    /** @param scheduler runs a task after a delay in milliseconds */
    public RejoinGate(String nodeId, ClusterRegistry.Listener listener, BiConsumer<Long, Runnable> scheduler) {
        this.nodeId = nodeId;
        this.listener = listener;
        this.scheduler = scheduler;
    }

    @Override
    public synchronized void onViewChanged(ClusterView view) {
        if (latest == null && !expected.isEmpty()) {
            scheduler.accept(GRACE_MILLIS, () -> endGrace(view.session()));
        }
        latest = view;
        if (!expected.isEmpty() && !view.nodes().containsKey(nodeId)) {
            // This node is about to register. Until then, it must neither drop its partitions nor act as the
            // coordinator.
            return;
        }
        Map<String, NodeInfo> nodes = new HashMap<>(expected);
        // If a departure has been stored, the other nodes have already acted on it.
        nodes.keySet().removeIf(node -> {
            Member stored = view.assignment().member(node);
            return stored.weight() == 0 && stored.failures() > 0;
        });
        nodes.putAll(view.nodes());
        listener.onViewChanged(
                new ClusterView(view.session(), nodes, view.owners(), view.incarnations(), view.assignment()));
    }

    private synchronized void endGrace(long session) {
        ClusterView view = latest;
        if (view != null && view.session() == session) {
            expected = Map.of();
            listener.onViewChanged(view);
        }
    }

    @Override
    public synchronized void onSessionLost() {
        if (latest != null && expected.isEmpty()) {
            expected = latest.nodes();
        }
        latest = null;
        listener.onSessionLost();
    }
}
