/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.verticles.cluster.ClusterRegistry;
import io.headrace.verticles.cluster.ClusterView;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Withholds the views of a new cluster until its first nodes have all registered. The earliest node would otherwise open
 * every partition, and then hand most of them over. Thread-safe.
 */
public final class FormationGate implements ClusterRegistry.Listener {
    /** The time after which a node stops waiting for a member that starts late, or runs no node. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(FormationGate.class);

    private final int expectedNodes;
    private final List<ClusterRegistry.Listener> listeners;
    private @Nullable ClusterView withheld;
    private boolean isOpen;

    public FormationGate(int expectedNodes, List<ClusterRegistry.Listener> listeners) {
        this.expectedNodes = expectedNodes;
        this.listeners = List.copyOf(listeners);
    }

    @Override
    public synchronized void onViewChanged(ClusterView view) {
        isOpen |= view.nodes().size() >= expectedNodes
                || !view.assignment().nodes().isEmpty();
        if (!isOpen && withheld == null) {
            LOG.info(
                    "Waiting up to {} s for the {} nodes of the new cluster before opening partitions",
                    TIMEOUT.toSeconds(),
                    expectedNodes);
        }
        withheld = isOpen ? null : view;
        if (isOpen) {
            listeners.forEach(listener -> listener.onViewChanged(view));
        }
    }

    @Override
    public synchronized void onSessionLost() {
        withheld = null;
        listeners.forEach(ClusterRegistry.Listener::onSessionLost);
    }

    /** Stops waiting for further nodes. */
    public synchronized void open() {
        isOpen = true;
        if (withheld != null) {
            onViewChanged(withheld);
        }
    }
}
