/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.NodeReport;
import io.headrace.verticles.cluster.Registry;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Registry} that stores live nodes and partition owners as ephemeral znodes. All state is confined to a
 * dedicated thread, to which ZooKeeper client callbacks are dispatched.
 *
 * <p>A disconnected ZooKeeper client detects session expiry only after it reconnects. This class instead abandons a
 * session that has been disconnected for the session timeout. Otherwise readers could wait indefinitely on a stale
 * owner.
 */
public final class ZooKeeperRegistry implements Registry, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperRegistry.class);

    /** Backoff between retries. */
    static final long RETRY_MILLIS = 200;

    private final String servers;
    private final int sessionMillis;
    private final SessionFile file;
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1, task -> {
        Thread made = new Thread(task, "cluster");
        made.setDaemon(true);
        return made;
    });
    private final CompletableFuture<Void> announced = new CompletableFuture<>();

    private @Nullable Listener listener;
    private @Nullable NodeInfo me;
    private @Nullable RegistrySession session;
    private long sessions;
    private boolean closed;

    private ZooKeeperRegistry(String servers, int sessionMillis, SessionFile file) {
        this.servers = servers;
        this.sessionMillis = sessionMillis;
        this.file = file;
        // Delayed tasks must not block shutdown.
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /**
     * Starts connecting to ZooKeeper. If the previous run of this node was killed, blocks until its session is closed.
     *
     * @param servers the ZooKeeper connect string, as {@code host:port,host:port}
     * @param sessionMillis the session timeout, after which an unresponsive node's partitions fail over
     * @param file stores the session so that the next run can close it
     */
    public static ZooKeeperRegistry start(String servers, int sessionMillis, SessionFile file)
            throws InterruptedException {
        file.endFormer(servers, sessionMillis);
        ZooKeeperRegistry registry = new ZooKeeperRegistry(servers, sessionMillis, file);
        registry.execute(registry::begin);
        return registry;
    }

    /**
     * Returns a stage that completes when this node is first registered. Registration waits while another live node has
     * the same ID.
     */
    public CompletionStage<Void> announced() {
        return announced;
    }

    @Override
    public void listen(Listener newListener) {
        execute(() -> {
            listener = newListener;
            inSession(current -> current.view().publish());
        });
    }

    @Override
    public void announce(NodeInfo node) {
        execute(() -> {
            me = node;
            inSession(current -> current.announcement().announce());
        });
    }

    @Override
    public void refuse(Set<String> partitions) {
        execute(() -> inSession(current -> current.announcement().refuse(partitions)));
    }

    @Override
    public void claim(long number, String partition, Claimed claimed) {
        Runnable refused = () -> claimed.done(false);
        if (!execute(() -> in(number, current -> current.claims().claim(partition, claimed), refused))) {
            refused.run();
        }
    }

    @Override
    public void release(long number, String partition, Runnable released) {
        if (!execute(() -> in(number, current -> current.claims().release(partition, released), released))) {
            released.run();
        }
    }

    /**
     * Publishes a node report for the lifetime of the session. Delivery is best effort.
     *
     * @param written called on any thread with the write time according to ZooKeeper's clock, in epoch milliseconds
     */
    public void report(NodeReport report, LongConsumer written) {
        execute(() -> inSession(current -> current.announcement().report(report, written)));
    }

    /** Closes the session, which releases all partitions owned by this node. */
    @Override
    public void close() {
        execute(() -> {
            closed = true;
            inSession(RegistrySession::end);
            thread.shutdown();
        });
        try {
            if (!thread.awaitTermination(sessionMillis, TimeUnit.MILLISECONDS)) {
                LOG.debug("Timed out closing the ZooKeeper session; leaving it to expire");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void inSession(Consumer<RegistrySession> action) {
        in(sessions, action, () -> {});
    }

    /** Runs {@code action} if the given session is still current, and {@code otherwise} if not. */
    private void in(long number, Consumer<RegistrySession> action, Runnable otherwise) {
        RegistrySession current = session;
        if (current == null || number != sessions) {
            otherwise.run();
        } else {
            action.accept(current);
        }
    }

    private void begin() {
        if (closed) {
            return;
        }
        try {
            session = new RegistrySession(this, ++sessions, servers, sessionMillis);
        } catch (IOException | RuntimeException | Error e) {
            // The process may be temporarily out of file descriptors or threads.
            LOG.error("Failed to connect to ZooKeeper at {}, retrying: {}", servers, e.toString());
            later(RETRY_MILLIS, this::begin);
        }
    }

    // ---- Session support, on the registry thread

    /** Runs a task on the registry thread. Returns false if the thread has been shut down. */
    boolean execute(Runnable task) {
        try {
            thread.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException | Error e) {
                    LOG.error("Unexpected error on the registry thread", e);
                }
            });
            return true;
        } catch (RejectedExecutionException e) {
            return false; // the registry is closed
        }
    }

    void later(long millis, Runnable task) {
        try {
            var unused = thread.schedule(() -> execute(task), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a delayed task because the registry is closed", e);
        }
    }

    @Nullable
    NodeInfo me() {
        return me;
    }

    /**
     * Stores this node's registration as read from ZooKeeper, so that operator changes such as a new weight carry over
     * to the next session.
     */
    void seen(NodeInfo node) {
        me = node;
    }

    void announcedBy(RegistrySession by) {
        if (by == session) {
            announced.complete(null);
        }
    }

    void connected(RegistrySession by, long id, byte[] password) {
        if (by == session) {
            file.write(id, password);
        }
    }

    void changed(RegistrySession by, ClusterView view) {
        Listener told = listener;
        if (by == session && told != null) {
            told.changed(view);
        }
    }

    void lost(RegistrySession by) {
        if (by == session && !closed) {
            Listener told = listener;
            if (told != null) {
                told.sessionLost();
            }
            begin();
        }
    }
}
