/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.engine.partition.Loop;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and closes this node's partitions as the cluster changes. A partition is claimed before it is opened and
 * released after it is closed; the next owner waits for the release. A move is therefore a handover if both nodes are
 * alive, and a failover if the owner's session has expired. If a partition's state cannot be stored, the next owner
 * could not read it either, so the partition keeps serving on this node unless the node is shutting down.
 *
 * <p>A partition that cannot be opened because of a local disk failure or a corrupt checkpoint is rejected, which reassigns it to another node.
 * This node retries it only after a restart, or after no other node has been able to open it for several minutes.
 *
 * <p>A node with a {@link NodeFault} rejects the partitions that it does not have. Once the {@link EvacuationPolicy} finds
 * that the fault is not shared, it rejects the others too, and drops them without a checkpoint, which it could not store.
 *
 * <p>When the session is lost, the partitions are suspended: they keep their state, but serve no client. Those that this node
 * claims again in its next session resume without a recovery.
 *
 * <p>Confined to one event loop; calls and callbacks are dispatched to that loop.
 */
public final class PartitionOwnershipManager implements ClusterRegistry.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionOwnershipManager.class);

    /** Backoff before a fenced partition is claimed again. */
    private static final long FENCED_BACKOFF_MILLIS = 1_000;

    /** Backoff before a failed handover is retried. The partition keeps serving during this time. */
    private static final long HANDOVER_BACKOFF_MILLIS = 10_000;

    /** Number of {@link #check} calls after which this node retries a rejected partition that no other node can open. */
    private static final int CHECKS_BEFORE_RETRY = 300;

    /** Opens and closes partitions. Called on the manager's event loop. */
    public interface Lifecycle {
        /** Starts opening a partition. */
        void open(String partition);

        /**
         * Prepares a partition for closing while it keeps serving.
         *
         * @param mayStayOpen whether the partition stays open if {@code drained} receives false
         * @param drained always called, on any thread; receives false if the next owner would be unable to open the
         *     partition
         */
        void drain(String partition, boolean mayStayOpen, Consumer<Boolean> drained);

        /**
         * Starts closing a partition.
         *
         * @param closed called on any thread once the partition is closed
         */
        void close(String partition, Runnable closed);

        /** Like {@link #close}, but does not wait. In-flight operations are lost, as in a crash. */
        void abandon(String partition, String reason, Runnable closed);

        /** Stops serving clients. If the partition cannot keep its state, it must be reported as fenced, and not reopened. */
        void suspend(String partition);

        /** Serves a suspended partition again, once its log has confirmed that there was no other owner in between. */
        void resume(String partition);

        /** Schedules a task on the manager's event loop. */
        void schedule(long millis, Runnable task);
    }

    private enum State {
        CLAIMING,
        OPEN,
        /** Still open, but about to be closed. */
        DRAINING,
        CLOSING,
        RELEASING,
        /** Recently fenced by another owner. */
        FENCED
    }

    private static final class Ownership {
        State state = State.CLAIMING;

        /** Whether a handover failed recently. The partition keeps serving. */
        boolean handoverFailed;

        /** The session in which the partition was claimed. Any session other than the current one has expired. */
        final long session;

        Ownership(long session) {
            this.session = session;
        }

        boolean isOpen() {
            return state == State.OPEN || state == State.DRAINING;
        }
    }

    private final String nodeId;
    private final ClusterPartitions partitions;
    private final ClusterRegistry registry;
    private final Lifecycle lifecycle;
    private final Loop loop;
    private final int maxConcurrentMoves;
    private final EvacuationPolicy evacuation;

    private final Map<String, Ownership> owned = new TreeMap<>();

    /** The rejected partitions, each with the number of checks remaining until this node retries it. */
    private final Map<String, Integer> rejected = new TreeMap<>();

    /** Released partitions without a new owner. They count as moves, so that a slow receiver leaves few unavailable. */
    private final Set<String> unclaimed = new HashSet<>();

    /** The partitions that are still open from a lost session. */
    private final Set<String> suspended = new HashSet<>();

    private ClusterView view = ClusterView.EMPTY;
    private Map<String, String> targets = Map.of();
    private NodeCondition lastCondition = new NodeCondition(Set.of(), Set.of(), Set.of());
    private boolean shuttingDown;

    /**
     * Creates a manager that initially owns no partitions.
     *
     * @param nodeId the ID of this node
     * @param maxConcurrentMoves the maximum number of concurrent handovers
     */
    public PartitionOwnershipManager(
            String nodeId,
            ClusterPartitions partitions,
            ClusterRegistry registry,
            Lifecycle lifecycle,
            Loop loop,
            int maxConcurrentMoves) {
        this.nodeId = nodeId;
        this.evacuation = new EvacuationPolicy(nodeId);
        this.partitions = partitions;
        this.registry = registry;
        this.lifecycle = lifecycle;
        this.loop = loop;
        this.maxConcurrentMoves = maxConcurrentMoves;
    }

    @Override
    public void onViewChanged(ClusterView newView) {
        loop.execute(() -> {
            if (!newView.hasSameTargets(view)) {
                targets = AssignmentPlanner.targets(partitions, newView);
            }
            view = newView;
            reconcile();
        });
    }

    /** Suspends all partitions immediately. They may already have new owners that can serve the waiting clients. */
    @Override
    public void onSessionLost() {
        loop.execute(() -> {
            view = ClusterView.EMPTY;
            new TreeMap<>(owned).forEach((partition, ownership) -> {
                if (ownership.state == State.OPEN && !shuttingDown) {
                    owned.remove(partition);
                    suspended.add(partition);
                    lifecycle.suspend(partition);
                } else if (ownership.isOpen()) {
                    abandon(partition, ownership, "this node has lost its ZooKeeper session");
                }
            });
            LOG.warn("ZooKeeper session lost; {} partitions are suspended", suspended.size());
        });
    }

    private void dropIfSuspended(String partition) {
        if (suspended.remove(partition)) {
            lifecycle.abandon(partition, "this node has lost its ZooKeeper session", () -> {});
        }
    }

    /** Reports that another owner has fenced a partition. May be called from any thread. */
    public void onFenced(String partition) {
        loop.execute(() -> {
            dropIfSuspended(partition);
            Ownership ownership = owned.get(partition);
            if (ownership != null && ownership.isOpen()) {
                LOG.warn("Partition {} was fenced by another owner", partition);
                close(partition, ownership, () -> backOffAfterFencing(partition));
            }
        });
    }

    /** Rejects the partitions that this node cannot serve. Must be called once per second, from any thread. */
    public void check(NodeCondition condition) {
        loop.execute(() -> {
            rejected.replaceAll(this::remainingChecks);
            condition.blocked().forEach(partition -> {
                if (rejected.put(partition, CHECKS_BEFORE_RETRY) == null) {
                    LOG.warn(
                            "Cannot open partition {} with the files that this node has; reassigning it to another node",
                            partition);
                }
            });
            rejected.values().removeIf(checks -> checks <= 0);
            lastCondition = condition;
            updateEvacuation(condition.faults());
            if (!condition.faults().isEmpty()) {
                reconcile();
            }
            registry.reject(
                    partitions
                            .all()
                            .filter(partition -> !accepts(partition, condition))
                            .collect(Collectors.toSet()),
                    evacuation.reportedFaults().stream().map(NodeFault::label).collect(Collectors.toSet()));
        });
    }

    private void updateEvacuation(Set<NodeFault> faults) {
        boolean wasEvacuating = evacuation.isEvacuating();
        evacuation.update(faults, view);
        if (evacuation.isEvacuating() && !wasEvacuating) {
            LOG.warn(
                    "Moving all partitions to other nodes, because this node {}",
                    faults.stream().sorted().map(NodeFault::description).collect(Collectors.joining(" and ")));
        } else if (wasEvacuating && !evacuation.isEvacuating()) {
            LOG.info("This node accepts partitions again");
        }
    }

    private boolean accepts(String partition, NodeCondition condition) {
        if (evacuation.isEvacuating() || rejected.containsKey(partition)) {
            return false;
        }
        // After lost sessions during a storage outage, each partition returns to the only node that can open it.
        return condition.faults().stream()
                .allMatch(fault -> fault == NodeFault.STORAGE
                        ? condition.localState().contains(partition)
                        : owned.containsKey(partition));
    }

    /**
     * Returns the updated retry countdown, which decreases only while no other node can open the partition. Returns 0
     * if the partition is open on this node again, so that it stays unless it fails again.
     */
    private int remainingChecks(String partition, int checks) {
        Ownership ownership = owned.get(partition);
        if (ownership != null) {
            return ownership.state == State.OPEN ? 0 : checks;
        }
        NodeInfo owner = view.ownerOf(partition).orElse(null);
        return owner == null || owner.rejected().contains(partition) ? checks - 1 : checks;
    }

    /** Releases all partitions for node shutdown. Returns immediately. */
    public void shutdown() {
        loop.execute(() -> {
            shuttingDown = true;
            reconcile();
        });
    }

    private void backOffAfterFencing(String partition) {
        Ownership placeholder = new Ownership(view.session());
        placeholder.state = State.FENCED;
        owned.put(partition, placeholder);
        lifecycle.schedule(FENCED_BACKOFF_MILLIS, () -> {
            owned.remove(partition, placeholder);
            reconcile();
        });
    }

    private void reconcile() {
        if (!shuttingDown && view.nodes().isEmpty()) {
            return;
        }
        unclaimed.removeIf(partition -> !nodeId.equals(view.owners().getOrDefault(partition, nodeId))
                || nodeId.equals(targets.getOrDefault(partition, nodeId)));
        partitions.all().forEach(partition -> reconcile(partition, targets.get(partition)));
    }

    private void reconcile(String partition, @Nullable String target) {
        if (shuttingDown
                || !nodeId.equals(target)
                || !nodeId.equals(view.owners().getOrDefault(partition, nodeId))) {
            dropIfSuspended(partition);
        }
        Ownership ownership = owned.get(partition);
        if (ownership == null) {
            if (!shuttingDown && nodeId.equals(target) && !view.owners().containsKey(partition)) {
                claim(partition);
            }
        } else if (ownership.isOpen() && target != null && !target.equals(nodeId) && cannotServe(partition)) {
            abandon(partition, ownership, "this node cannot serve the partition");
        } else if (ownership.state == State.OPEN
                && (shuttingDown || (!ownership.handoverFailed && shouldMove(target)))) {
            handOver(partition, ownership);
        }
    }

    /** Such a partition must not queue behind handovers, which may be waiting for the failed storage. */
    private boolean cannotServe(String partition) {
        return evacuation.isEvacuating()
                || (lastCondition.faults().contains(NodeFault.STORAGE)
                        && !lastCondition.localState().contains(partition));
    }

    /**
     * Returns whether a partition should move now. Concurrent moves are limited, and a partition with no target node
     * stays on this node.
     */
    private boolean shouldMove(@Nullable String target) {
        return target != null && !target.equals(nodeId) && movesInProgress() < maxConcurrentMoves;
    }

    private long movesInProgress() {
        return unclaimed.size()
                + owned.values().stream()
                        .filter(ownership -> ownership.state == State.DRAINING
                                || ownership.state == State.CLOSING
                                || ownership.state == State.RELEASING)
                        .count();
    }

    private void claim(String partition) {
        Ownership ownership = new Ownership(view.session());
        owned.put(partition, ownership);
        registry.claim(
                ownership.session,
                partition,
                acquired -> loop.execute(() -> onClaimCompleted(partition, ownership, acquired)));
    }

    private void onClaimCompleted(String partition, Ownership ownership, boolean acquired) {
        if (!acquired || ownership.session != view.session()) {
            owned.remove(partition);
            // Apply any view changes that arrived during the claim.
            reconcile();
        } else if (shuttingDown) {
            release(partition, ownership, () -> {});
        } else {
            ownership.state = State.OPEN;
            if (suspended.remove(partition)) {
                lifecycle.resume(partition);
            } else {
                lifecycle.open(partition);
            }
            reconcile();
        }
    }

    private void handOver(String partition, Ownership ownership) {
        ownership.state = State.DRAINING;
        lifecycle.drain(
                partition, !shuttingDown, isDrained -> loop.execute(() -> onDrained(partition, ownership, isDrained)));
    }

    private void onDrained(String partition, Ownership ownership, boolean isDrained) {
        if (ownership.state != State.DRAINING) {
            // The partition was lost while draining.
            return;
        }
        if (isDrained || shuttingDown) {
            close(partition, ownership, () -> unclaimed.add(partition));
            return;
        }
        LOG.info(
                "Postponing handover of partition {} until its state can be stored; it keeps serving on" + " this node",
                partition);
        ownership.state = State.OPEN;
        ownership.handoverFailed = true;
        lifecycle.schedule(HANDOVER_BACKOFF_MILLIS, () -> {
            ownership.handoverFailed = false;
            reconcile();
        });
        reconcile();
    }

    private void close(String partition, Ownership ownership, Runnable callback) {
        ownership.state = State.CLOSING;
        lifecycle.close(partition, () -> loop.execute(() -> release(partition, ownership, callback)));
    }

    private void abandon(String partition, Ownership ownership, String reason) {
        ownership.state = State.CLOSING;
        lifecycle.abandon(partition, reason, () -> loop.execute(() -> release(partition, ownership, () -> {})));
    }

    private void release(String partition, Ownership ownership, Runnable callback) {
        if (ownership.session != view.session()) {
            onReleased(partition, callback);
            return;
        }
        ownership.state = State.RELEASING;
        registry.release(ownership.session, partition, () -> loop.execute(() -> onReleased(partition, callback)));
    }

    private void onReleased(String partition, Runnable callback) {
        owned.remove(partition);
        callback.run();
        reconcile();
    }
}
