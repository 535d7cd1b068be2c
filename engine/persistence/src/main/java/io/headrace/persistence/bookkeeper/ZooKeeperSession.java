/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.persistence.zookeeper.ZooKeeperClients;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps a ZooKeeper client and replaces it when its session expires. Ephemeral nodes and watches are lost on expiry, so
 * callers that use them must call {@link #client} again. Thread-safe.
 */
public final class ZooKeeperSession implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperSession.class);

    private static final long RETRY_BACKOFF_MILLIS = 1_000;

    /** Creates a client that connects asynchronously. */
    interface ClientFactory {
        ZooKeeper connect(Watcher watcher) throws IOException;
    }

    private final ClientFactory clientFactory;
    private final String servers;
    private final AtomicInteger users = new AtomicInteger(1);
    private volatile ZooKeeper client;
    private volatile boolean connected;
    private volatile boolean closed;
    private final AtomicLong generation = new AtomicLong();

    /** Starts connecting and returns immediately. */
    public ZooKeeperSession(String servers, int sessionMillis) throws IOException {
        this(servers, watcher -> ZooKeeperClients.connect(servers, sessionMillis, watcher));
    }

    ZooKeeperSession(String servers, ClientFactory clientFactory) throws IOException {
        this.clientFactory = clientFactory;
        this.servers = servers;
        client = clientFactory.connect(this::onEvent);
    }

    /** Adds a user, who must call {@link #close} once. The session ends when its last user has done so. */
    public ZooKeeperSession share() {
        users.incrementAndGet();
        return this;
    }

    String servers() {
        return servers;
    }

    /** Returns the client for the current session. Its calls fail with connection loss while it is disconnected. */
    public ZooKeeper client() {
        return client;
    }

    /**
     * Returns the connection state according to the latest watcher event. The client's own state remains "connected"
     * until it starts to reconnect.
     */
    boolean isConnected() {
        return connected;
    }

    @Override
    public void close() {
        if (users.decrementAndGet() <= 0) {
            closed = true;
            closeClient();
        }
    }

    private void closeClient() {
        try {
            client.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns a number that changes with the connection state. No watch event is missed while it stays the same. */
    long generation() {
        return generation.get();
    }

    private void onEvent(WatchedEvent event) {
        generation.incrementAndGet();
        switch (event.getState()) {
            case SyncConnected -> connected = true;
            case Disconnected, Expired, Closed -> connected = false;
            default -> {}
        }
        if (event.getState() == Watcher.Event.KeeperState.Expired) {
            LOG.warn("ZooKeeper session expired, opening a new one");
            reconnect();
        }
    }

    private void reconnect() {
        if (closed) {
            return;
        }
        try {
            // An expired client completes its outstanding requests and shuts down automatically, so it does not need to
            // be closed.
            client = clientFactory.connect(this::onEvent);
            if (closed) {
                closeClient();
            }
        } catch (IOException | RuntimeException | Error e) {
            // The process may be temporarily out of file descriptors or threads.
            LOG.error("Failed to open a new ZooKeeper session, will retry", e);
            CompletableFuture.delayedExecutor(RETRY_BACKOFF_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(this::reconnect);
        }
    }
}
