/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.bus;

import io.headrace.bridge.member.WorkerRouter;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.host.FeatureLevel;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Selects the nodes for worker pools. A pool needs links to all gateways and segment stores, so it avoids both ends of a broken link,
 * and also drained nodes. Thread-safe.
 */
final class PoolPlacement {
    /** The failure of a node looks like a broken link until a majority has reported it, which must not move other pools. */
    static final long LINK_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final String self;
    private final Supplier<ClusterView> views;
    private final LongSupplier nanoClock;

    private ClusterView view = ClusterView.EMPTY;
    private WorkerRouter.Nodes all;
    private WorkerRouter.Nodes connected;
    private long linkFailureNanos;

    PoolPlacement(String self, Supplier<ClusterView> views, LongSupplier nanoClock) {
        this.self = self;
        this.views = views;
        this.nanoClock = nanoClock;
        this.all = WorkerRouter.Nodes.of(self);
        this.connected = all;
    }

    /** Returns only this node if none is known. */
    @SuppressWarnings("ReferenceEquality") // Each change creates a new view.
    synchronized WorkerRouter.Nodes nodes() {
        ClusterView current = views.get();
        if (current != view) {
            view = current;
            update();
        }
        return nanoClock.getAsLong() - linkFailureNanos >= LINK_DELAY_NANOS ? connected : all;
    }

    private void update() {
        Map<String, NodeInfo> nodes = new TreeMap<>();
        view.reachableNodes().stream()
                .filter(node -> node.featureLevel().supports(FeatureLevel.V0_5))
                .forEach(node -> nodes.put(node.id(), node));
        Set<String> excluded = new HashSet<>();
        nodes.forEach((id, node) -> node.unreachable().stream()
                .filter(nodes::containsKey)
                .forEach(peer -> excluded.addAll(List.of(id, peer))));
        if (connected.equals(all)) {
            linkFailureNanos = nanoClock.getAsLong();
        }
        List<String> live = nodes.isEmpty() ? List.of(self) : List.copyOf(nodes.keySet());
        List<String> weighted =
                prefer(live, id -> nodes.containsKey(id) && nodes.get(id).weight() > 0);
        all = new WorkerRouter.Nodes(live, weighted);
        connected = new WorkerRouter.Nodes(live, prefer(weighted, id -> !excluded.contains(id)));
    }

    private static List<String> prefer(List<String> nodes, Predicate<String> condition) {
        List<String> matching = nodes.stream().filter(condition).toList();
        return matching.isEmpty() ? nodes : matching;
    }
}
