/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.persistence.zookeeper.ZooKeeperClients;
import io.headrace.platform.DaemonThreads;
import io.headrace.verticles.cluster.PartitionAssignment;
import java.io.IOException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages the lifecycle of one ZooKeeper session for the registry. Confined to the registry thread. */
final class RegistrySession {
    private static final Logger LOG = LoggerFactory.getLogger(RegistrySession.class);

    private static final int HEARTBEATS_PER_TIMEOUT = 10;

    private final ZooKeeperRegistry registry;
    private final int timeoutMillis;
    private final ZooKeeper client;
    private final ViewReader view;
    private final NodeRegistrar registrar;
    private final PartitionClaimer claimer;
    private final SessionMarker marker;
    private final NodeEvictor evictor;

    private boolean closed;
    private volatile boolean isConnected;

    /** Incremented on every connect and disconnect, so that stale timers can be detected. */
    private int connectionGeneration;

    RegistrySession(ZooKeeperRegistry registry, long number, String servers, int timeoutMillis) throws IOException {
        this.registry = registry;
        this.timeoutMillis = timeoutMillis;
        client = ZooKeeperClients.connect(servers, timeoutMillis, event -> registry.execute(() -> onEvent(event)));
        view = new ViewReader(registry, this, client, number, this::onViewLoaded);
        registrar = new NodeRegistrar(registry, this, client, view);
        claimer = new PartitionClaimer(registry, this, client, view);
        marker = new SessionMarker(registry, this, client);
        evictor = new NodeEvictor(client);
        scheduleHeartbeat();
    }

    /**
     * The client pings only after half of its read timeout, so a response that is delayed by the other half would cause a
     * reconnect. Frequent requests leave almost the whole timeout for delays.
     */
    private void scheduleHeartbeat() {
        registry.schedule(sessionMillis() / HEARTBEATS_PER_TIMEOUT, () -> {
            if (!closed) {
                client.exists(RegistryPaths.ROOT, false, (rc, path, context, stat) -> scheduleHeartbeat(), null);
            }
        });
    }

    /** Thread-safe. */
    boolean isConnected() {
        return isConnected;
    }

    ZooKeeper client() {
        return client;
    }

    SessionMarker marker() {
        return marker;
    }

    NodeEvictor evictor() {
        return evictor;
    }

    ViewReader view() {
        return view;
    }

    NodeRegistrar registrar() {
        return registrar;
    }

    PartitionClaimer claimer() {
        return claimer;
    }

    void store(PartitionAssignment assignment) {
        AssignmentEntry.compareAndSet(client, assignment);
    }

    private void onViewLoaded() {
        registrar.registerOnce();
    }

    private void onEvent(WatchedEvent event) {
        if (closed) {
            return;
        }
        if (event.getState() == KeeperState.SyncConnected) {
            connectionGeneration++;
            isConnected = true;
            registry.onConnected(this, client.getSessionId(), client.getSessionPasswd());
            view.reload();
        } else if (event.getState() == KeeperState.Disconnected) {
            isConnected = false;
            int generation = ++connectionGeneration;
            // The margin covers a leader election, after which the servers restart the timeout.
            int timeout = sessionMillis() * 5 / 4;
            registry.schedule(timeout, () -> {
                if (!closed && connectionGeneration == generation) {
                    LOG.warn("Disconnected from ZooKeeper for {} ms; abandoning the session", timeout);
                    abandon();
                }
            });
        } else if (event.getState() == KeeperState.Expired) {
            abandon();
        }
    }

    /** Abandons the session after its marker has been deleted. */
    void onEvicted() {
        if (!closed) {
            LOG.warn(
                    "This node was removed from the cluster and will rejoin. Either its session expired, or other nodes"
                            + " evicted it because they could not connect to it; check the firewall");
            abandon();
        }
    }

    /** Returns the negotiated session timeout, or the requested timeout before negotiation. */
    private int sessionMillis() {
        int granted = client.getSessionTimeout();
        return granted > 0 ? granted : timeoutMillis;
    }

    /**
     * Abandons the session. The client is closed on another thread, because closing can block on an unresponsive server
     * and this node must suspend its partitions immediately.
     */
    private void abandon() {
        isConnected = false;
        if (!closed) {
            closed = true;
            try {
                // Notify the registry first, because creating the closing thread may fail.
                registry.onSessionLost(this);
            } finally {
                closeAsync();
            }
        }
    }

    /**
     * Closes the session on a separate thread. If left open, the session could reconnect and prevent other nodes from
     * claiming its partitions.
     */
    private void closeAsync() {
        Thread closer = DaemonThreads.create("session-end", this::closeClient);
        try {
            closer.start();
        } catch (OutOfMemoryError e) {
            LOG.debug("Failed to start a thread to close the ZooKeeper session; retrying", e);
            registry.schedule(ZooKeeperRegistry.RETRY_BACKOFF_MILLIS, this::closeAsync);
        }
    }

    /** Closes the session immediately. Outstanding requests still receive their callbacks. */
    void shutdown() {
        closed = true;
        closeClient();
    }

    private void closeClient() {
        try {
            client.close(1);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    boolean isClosed() {
        return closed;
    }

    /** Returns whether this session owns an ephemeral znode. */
    boolean owns(Stat stat) {
        return stat.getEphemeralOwner() == client.getSessionId();
    }

    /**
     * Abandons the session after an error other than a connection loss. After a connection loss, all state is reloaded
     * on reconnect.
     */
    void abandonUnlessDisconnected(String operation, Code code) {
        if (closed || code == Code.CONNECTIONLOSS || code == Code.SESSIONEXPIRED) {
            LOG.debug("Failed to {} in ZooKeeper: {}", operation, code);
            return;
        }
        LOG.error("Failed to {} in ZooKeeper: {}; abandoning the session", operation, code);
        abandon();
    }
}
