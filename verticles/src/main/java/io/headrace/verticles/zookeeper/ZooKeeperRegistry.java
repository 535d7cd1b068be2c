/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.zookeeper;

import io.headrace.platform.DaemonThreads;
import io.headrace.verticles.cluster.ClusterRegistry;
import io.headrace.verticles.cluster.ClusterRegistry.ClaimCallback;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.NodeReport;
import io.headrace.verticles.cluster.PartitionAssignment;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link ClusterRegistry} that stores live nodes and partition owners as ephemeral znodes. All state is confined to a
 * dedicated thread, to which ZooKeeper client callbacks are dispatched.
 *
 * <p>A disconnected ZooKeeper client detects session expiry only after it reconnects. This class instead abandons a
 * session that has been disconnected for longer than its timeout. Otherwise readers could wait indefinitely on a stale
 * owner.
 */
public final class ZooKeeperRegistry implements ClusterRegistry, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperRegistry.class);

    /** Backoff between retries. */
    static final long RETRY_BACKOFF_MILLIS = 200;

    private final String servers;
    private final int sessionMillis;
    private final SessionFile file;
    private final ScheduledThreadPoolExecutor executor =
            new ScheduledThreadPoolExecutor(1, DaemonThreads.factory("cluster"));

    /** A hung disk must not block the registry thread, which has to release the partitions. Only the latest session matters. */
    private final ExecutorService fileWriter = new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(1),
            DaemonThreads.factory("session-file"),
            new ThreadPoolExecutor.DiscardOldestPolicy());

    private final CompletableFuture<Void> registered = new CompletableFuture<>();
    private final CompletableFuture<Void> replaced = new CompletableFuture<>();

    /** The IDs of this process's sessions that may still own the node's registration. */
    private final Set<Long> ownSessions = new HashSet<>();

    private @Nullable Listener listener;
    private @Nullable NodeInfo localNode;
    private volatile @Nullable RegistrySession session;
    private long sessionNumber;
    private boolean closed;

    private ZooKeeperRegistry(String servers, int sessionMillis, SessionFile file) {
        this.servers = servers;
        this.sessionMillis = sessionMillis;
        this.file = file;
        // Delayed tasks must not block shutdown.
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /**
     * Starts connecting to ZooKeeper.
     *
     * @param servers the ZooKeeper connect string, as {@code host:port,host:port}
     * @param sessionMillis the session timeout, after which an unresponsive node's partitions fail over
     * @param file stores the session so that the next run can close it
     */
    public static ZooKeeperRegistry start(String servers, int sessionMillis, SessionFile file) {
        ZooKeeperRegistry registry = new ZooKeeperRegistry(servers, sessionMillis, file);
        registry.execute(registry::startSession);
        return registry;
    }

    /**
     * Returns a stage that completes when this node is first registered. Registration waits while another live node has
     * the same ID.
     */
    public CompletionStage<Void> registered() {
        return registered;
    }

    /** Returns whether ZooKeeper is reachable. A running node notices a loss before its session can expire. */
    public boolean isConnected() {
        RegistrySession current = session;
        return current != null && current.isConnected();
    }

    /**
     * Returns an administrator that shares the current session, so that a request opens none. Closing it has no effect.
     *
     * @throws ClusterException if ZooKeeper is unreachable
     */
    public ClusterAdmin admin() {
        RegistrySession current = session;
        if (current == null || !current.isConnected()) {
            throw new ClusterException(
                    "this node has no connection to ZooKeeper at " + servers + "; retry, or use another node", null);
        }
        return ClusterAdmin.sharing(servers, current.client());
    }

    /**
     * Returns a stage that completes if another process registers under this node's ID after this node has lost its
     * session. The node must then stop.
     */
    public CompletionStage<Void> replaced() {
        return replaced;
    }

    @Override
    public void listen(Listener newListener) {
        execute(() -> {
            listener = newListener;
            withCurrentSession(current -> current.view().publish());
        });
    }

    @Override
    public void register(NodeInfo node) {
        execute(() -> {
            localNode = node;
            withCurrentSession(current -> current.registrar().register());
        });
    }

    @Override
    public void reject(Set<String> partitions, Set<String> faults) {
        amend(node -> node.withRejected(partitions).withFaults(faults));
    }

    /** Publishes {@link NodeInfo#unreachable}. The attempt may fail, so callers must repeat it until the view changes. */
    public void reportUnreachable(Set<String> nodes) {
        amend(node -> node.withUnreachable(nodes));
    }

    private void amend(UnaryOperator<NodeInfo> change) {
        execute(() -> withCurrentSession(current -> current.registrar().amend(change)));
    }

    @Override
    public void claim(long number, String partition, ClaimCallback callback) {
        Runnable failClaim = () -> callback.onComplete(false);
        if (!execute(() -> withSession(number, current -> current.claimer().claim(partition, callback), failClaim))) {
            failClaim.run();
        }
    }

    @Override
    public void release(long number, String partition, Runnable released) {
        if (!execute(() -> withSession(number, current -> current.claimer().release(partition, released), released))) {
            released.run();
        }
    }

    /**
     * Removes another node and its claims without waiting for its session to expire. If the node is alive, it acts as on
     * a lost session. Has no effect on another incarnation. The attempt may fail,
     * so callers must repeat it until the view changes.
     *
     * @param incarnation see {@link ClusterView#incarnations}
     */
    public void evict(String node, long incarnation) {
        execute(() -> withCurrentSession(current -> current.evictor()
                .evict(
                        node,
                        incarnation,
                        () -> LOG.warn(
                                "Evicted node {}, because most nodes cannot connect to it; its partitions fail over",
                                node))));
    }

    /**
     * Replaces the stored assignment if its version is still {@link PartitionAssignment#version}. The attempt may fail;
     * success becomes visible in the view.
     */
    public void store(PartitionAssignment assignment) {
        execute(() -> withCurrentSession(current -> current.store(assignment)));
    }

    /**
     * Publishes a node report for the lifetime of the session. Delivery is best effort.
     *
     * @param onWritten called on any thread with the write time according to ZooKeeper's clock, in epoch milliseconds
     */
    public void report(NodeReport report, LongConsumer onWritten) {
        execute(() -> withCurrentSession(current -> current.registrar().report(report, onWritten)));
    }

    /** Closes the session, which releases all partitions owned by this node. */
    @Override
    public void close() {
        execute(() -> {
            closed = true;
            withCurrentSession(RegistrySession::shutdown);
            executor.shutdown();
            fileWriter.shutdown();
        });
        try {
            if (!executor.awaitTermination(sessionMillis, TimeUnit.MILLISECONDS)
                    || !fileWriter.awaitTermination(sessionMillis, TimeUnit.MILLISECONDS)) {
                LOG.debug("Timed out closing the ZooKeeper session; leaving it to expire");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void withCurrentSession(Consumer<RegistrySession> action) {
        withSession(sessionNumber, action, () -> {});
    }

    /** Runs {@code action} if the given session is still current, and {@code fallback} if not. */
    private void withSession(long number, Consumer<RegistrySession> action, Runnable fallback) {
        RegistrySession current = session;
        if (current == null || number != sessionNumber) {
            fallback.run();
        } else {
            action.accept(current);
        }
    }

    private void startSession() {
        if (closed) {
            return;
        }
        try {
            session = new RegistrySession(this, ++sessionNumber, servers, sessionMillis);
        } catch (IOException | RuntimeException | Error e) {
            // The process may be temporarily out of file descriptors or threads.
            LOG.error("Failed to connect to ZooKeeper at {}, retrying: {}", servers, e.toString());
            schedule(RETRY_BACKOFF_MILLIS, this::startSession);
        }
    }

    // ---- Session support, on the registry thread

    /** Runs a task on the registry thread. Returns false if the thread has been shut down. */
    boolean execute(Runnable task) {
        try {
            executor.execute(() -> {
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

    void schedule(long millis, Runnable task) {
        try {
            var unused = executor.schedule(() -> execute(task), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped a delayed task because the registry is closed", e);
        }
    }

    @Nullable
    NodeInfo localNode() {
        return localNode;
    }

    void updateLocalNode(NodeInfo node) {
        localNode = node;
    }

    void onRegistered(RegistrySession source, long id) {
        if (source == session) {
            ownSessions.retainAll(Set.of(id));
            registered.complete(null);
        }
    }

    void onRegistrationConflict(RegistrySession source, long owner) {
        NodeInfo self = localNode;
        if (source != session || self == null) {
            return;
        }
        if (ownSessions.contains(owner)) {
            // ZooKeeper restarts the timeout of all sessions after an outage, also of those that were abandoned.
            source.evictor().evict(self.id(), owner, () -> execute(source.registrar()::registerOnce));
        } else if (registered.isDone()) {
            replaced.complete(null);
        }
    }

    void onConnected(RegistrySession source, long id, byte[] password) {
        if (source == session) {
            ownSessions.add(id);
            fileWriter.execute(() -> file.write(id, password));
        }
    }

    void onViewChanged(RegistrySession source, ClusterView view) {
        Listener currentListener = listener;
        if (source == session && currentListener != null) {
            currentListener.onViewChanged(view);
        }
    }

    void onSessionLost(RegistrySession source) {
        if (source == session && !closed) {
            Listener currentListener = listener;
            if (currentListener != null) {
                currentListener.onSessionLost();
            }
            startSession();
        }
    }
}
