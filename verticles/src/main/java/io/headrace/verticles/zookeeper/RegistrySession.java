/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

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

    private final ZooKeeperRegistry registry;
    private final int millis;
    private final ZooKeeper client;
    private final ViewReader view;
    private final Announcement announcement;
    private final Claims claims;

    private boolean over;

    /** Incremented on every connect and disconnect, so that stale timers can be detected. */
    private int connections;

    RegistrySession(ZooKeeperRegistry registry, long number, String servers, int millis) throws IOException {
        this.registry = registry;
        this.millis = millis;
        client = new ZooKeeper(servers, millis, event -> registry.execute(() -> happened(event)));
        view = new ViewReader(registry, this, client, number, this::loaded);
        announcement = new Announcement(registry, this, client, view);
        claims = new Claims(registry, this, client, view);
    }

    ViewReader view() {
        return view;
    }

    Announcement announcement() {
        return announcement;
    }

    Claims claims() {
        return claims;
    }

    private void loaded() {
        announcement.announceOnce();
    }

    private void happened(WatchedEvent event) {
        if (over) {
            return;
        }
        if (event.getState() == KeeperState.SyncConnected) {
            connections++;
            registry.connected(this, client.getSessionId(), client.getSessionPasswd());
            view.begin();
        } else if (event.getState() == KeeperState.Disconnected) {
            int lost = ++connections;
            int limit = sessionMillis();
            registry.later(limit, () -> {
                if (!over && connections == lost) {
                    LOG.warn("Disconnected from ZooKeeper for {} ms; abandoning the session", limit);
                    lose();
                }
            });
        } else if (event.getState() == KeeperState.Expired) {
            lose();
        }
    }

    /** Returns the negotiated session timeout, or the requested timeout before negotiation. */
    private int sessionMillis() {
        int granted = client.getSessionTimeout();
        return granted > 0 ? granted : millis;
    }

    /**
     * Abandons the session. The client is closed on another thread, because closing can block on an unresponsive server
     * and this node must release its partitions immediately.
     */
    private void lose() {
        if (!over) {
            over = true;
            try {
                // Notify the registry first, because creating the closing thread may fail.
                registry.lost(this);
            } finally {
                closeElsewhere();
            }
        }
    }

    /**
     * Closes the session on a separate thread. If left open, the session could reconnect and prevent other nodes from
     * claiming its partitions.
     */
    private void closeElsewhere() {
        Thread ending = new Thread(this::close, "session-end");
        ending.setDaemon(true);
        try {
            ending.start();
        } catch (OutOfMemoryError e) {
            LOG.debug("Failed to start a thread to close the ZooKeeper session; retrying", e);
            registry.later(ZooKeeperRegistry.RETRY_MILLIS, this::closeElsewhere);
        }
    }

    /** Closes the session immediately. Outstanding requests still receive their callbacks. */
    void end() {
        over = true;
        close();
    }

    private void close() {
        try {
            client.close(1);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    boolean isOver() {
        return over;
    }

    /** Returns whether this session owns an ephemeral znode. */
    boolean isOurs(Stat stat) {
        return stat.getEphemeralOwner() == client.getSessionId();
    }

    /**
     * Abandons the session after an error other than a connection loss. After a connection loss, all state is reloaded
     * on reconnect.
     */
    void giveUpUnlessDisconnected(String what, Code code) {
        if (over || code == Code.CONNECTIONLOSS || code == Code.SESSIONEXPIRED) {
            LOG.debug("Failed to {} in ZooKeeper: {}", what, code);
            return;
        }
        LOG.error("Failed to {} in ZooKeeper: {}; abandoning the session", what, code);
        lose();
    }
}
