/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A ZooKeeper client that outlives its sessions: when one expires, a new client takes its place. Ephemeral nodes and
 * watches of the old session are gone then; callers that use them must look at {@link #client} again. Thread-safe.
 */
public final class ZooKeeperSession implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperSession.class);

    private static final long RETRY_MILLIS = 1_000;

    /** Makes a client, which begins to connect. */
    interface Connecting {
        ZooKeeper connect(Watcher watcher) throws IOException;
    }

    private final Connecting connecting;
    private final ScheduledExecutorService timer;
    private volatile ZooKeeper client;
    private volatile boolean connected;
    private volatile boolean closed;

    /**
     * Starts connecting and returns at once.
     *
     * @param timer for further attempts when an expired client cannot be replaced
     */
    ZooKeeperSession(String servers, int sessionMillis, ScheduledExecutorService timer) throws IOException {
        this(watcher -> new ZooKeeper(servers, sessionMillis, watcher), timer);
    }

    ZooKeeperSession(Connecting connecting, ScheduledExecutorService timer) throws IOException {
        this.connecting = connecting;
        this.timer = timer;
        client = connecting.connect(this::watch);
    }

    /** The client of the present session. Calls on it fail with connection loss while there is no connection. */
    public ZooKeeper client() {
        return client;
    }

    /** Whether it had a connection when last heard of. The client's own state says so until it begins the next attempt. */
    boolean isConnected() {
        return connected;
    }

    @Override
    public void close() {
        closed = true;
        try {
            client.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void watch(WatchedEvent event) {
        switch (event.getState()) {
            case SyncConnected -> connected = true;
            case Disconnected, Expired, Closed -> connected = false;
            default -> {}
        }
        if (event.getState() == Watcher.Event.KeeperState.Expired) {
            LOG.warn("The ZooKeeper session has expired; a new one is opened");
            replace();
        }
    }

    private void replace() {
        if (closed) {
            return;
        }
        try {
            // The expired client answers its outstanding requests and ends by itself, so it is neither closed nor
            // waited for.
            client = connecting.connect(this::watch);
            if (closed) {
                close();
            }
        } catch (IOException | RuntimeException | Error e) {
            // The process may be short of descriptors or threads, for a while.
            LOG.error("Cannot open a new ZooKeeper session, will try again", e);
            replaceLater();
        }
    }

    private void replaceLater() {
        try {
            var unused = timer.schedule(this::replace, RETRY_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("closed", e);
        }
    }
}
