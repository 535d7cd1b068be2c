/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.engine.partition.Loop;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and closes this node's partitions as the cluster changes. A partition is claimed before it is opened and
 * released after it is closed; the next owner waits for the release. A move is therefore a handover if both nodes are
 * alive, and a failover if the owner's session has expired. If a partition's state cannot be stored, the next owner
 * could not read it either, so the partition keeps serving on this node unless the node is shutting down.
 *
 * <p>A partition that cannot be opened because of a local disk failure is rejected, which reassigns it to another node.
 * This node retries it only after a restart, or after no other node has been able to open it for several minutes.
 *
 * <p>Confined to one event loop; calls and callbacks are dispatched to that loop.
 */
public final class PartitionKeeper implements Registry.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionKeeper.class);

    /** Backoff before a fenced partition is claimed again. */
    private static final long FENCED_MILLIS = 1_000;

    /** Backoff before a failed handover is retried. The partition keeps serving during this time. */
    private static final long STUCK_MILLIS = 10_000;

    /** Number of {@link #look} calls after which this node retries a rejected partition that no other node can open. */
    private static final int REFUSED_LOOKS = 300;

    /** Opens and closes partitions. Called on the manager's event loop. */
    public interface Places {
        /** Starts opening a partition. */
        void open(String partition);

        /**
         * Prepares a partition for closing while it keeps serving.
         *
         * @param mayStay whether the partition stays open if {@code drained} receives false
         * @param drained always called, on any thread; receives false if the next owner would be unable to open the
         *     partition
         */
        void drain(String partition, boolean mayStay, Consumer<Boolean> drained);

        /**
         * Starts closing a partition.
         *
         * @param closed called on any thread once the partition is closed
         */
        void close(String partition, Runnable closed);

        /** Like {@link #close}, but does not wait. In-flight operations are lost, as in a crash. */
        void abandon(String partition, Runnable closed);

        /** Schedules a task on the manager's event loop. */
        void later(long millis, Runnable task);
    }

    private enum State {
        CLAIMING,
        OPEN,
        /** Still open, but about to be closed. */
        DRAINING,
        CLOSING,
        RELEASING,
        /** Recently fenced by another owner. */
        SHUNNED
    }

    private static final class Mine {
        State state = State.CLAIMING;

        /** Whether a handover failed recently. The partition keeps serving. */
        boolean isStuck;

        /** The session in which the partition was claimed. Any session other than the current one has expired. */
        final long session;

        Mine(long session) {
            this.session = session;
        }

        boolean isOpen() {
            return state == State.OPEN || state == State.DRAINING;
        }
    }

    private final String me;
    private final Map<Role, List<String>> kinds;
    private final Registry registry;
    private final Places places;
    private final Loop loop;
    private final int moves;

    private final Map<String, Mine> mine = new TreeMap<>();

    /** The rejected partitions, each with the number of checks remaining until this node retries it. */
    private final Map<String, Integer> refused = new TreeMap<>();

    private ClusterView view = ClusterView.EMPTY;
    private boolean ending;

    /**
     * Creates a manager that initially owns no partitions.
     *
     * @param me the ID of this node
     * @param kinds all partition names, by the role required to own them
     * @param moves the maximum number of concurrent handovers
     */
    public PartitionKeeper(
            String me, Map<Role, List<String>> kinds, Registry registry, Places places, Loop loop, int moves) {
        this.me = me;
        this.kinds = Map.copyOf(kinds);
        this.registry = registry;
        this.places = places;
        this.loop = loop;
        this.moves = moves;
    }

    @Override
    public void changed(ClusterView newView) {
        loop.execute(() -> {
            view = newView;
            review();
        });
    }

    /**
     * Abandons all partitions immediately. They may already have new owners that can serve the waiting clients. A
     * partition is reopened only after a new claim.
     */
    @Override
    public void sessionLost() {
        loop.execute(() -> {
            LOG.warn("ZooKeeper session lost; releasing all {} partitions on this node", mine.size());
            view = ClusterView.EMPTY;
            Map.copyOf(mine).forEach((partition, held) -> {
                if (held.isOpen()) {
                    held.state = State.CLOSING;
                    places.abandon(partition, () -> loop.execute(() -> release(partition, held, () -> {})));
                }
            });
        });
    }

    /** Reports that another owner has fenced a partition. May be called from any thread. */
    public void fenced(String partition) {
        loop.execute(() -> {
            Mine held = mine.get(partition);
            if (held != null && held.isOpen()) {
                LOG.warn("Partition {} was fenced by another owner", partition);
                close(partition, held, () -> shun(partition));
            }
        });
    }

    /**
     * Rejects partitions that this node cannot open. Must be called once per second, from any thread.
     *
     * @param failing the local partitions that failed to open because of a local disk failure
     */
    public void look(Set<String> failing) {
        loop.execute(() -> {
            refused.replaceAll(this::looksLeft);
            failing.forEach(partition -> {
                if (refused.put(partition, REFUSED_LOOKS) == null) {
                    LOG.warn(
                            "Cannot open partition {} because of a local disk failure; reassigning it"
                                    + " to another node",
                            partition);
                }
            });
            refused.values().removeIf(looks -> looks <= 0);
            registry.refuse(Set.copyOf(refused.keySet()));
        });
    }

    /**
     * Returns the updated retry countdown, which decreases only while no other node can open the partition. Returns 0
     * if the partition is open on this node again, so that it stays unless it fails again.
     */
    private int looksLeft(String partition, int looks) {
        Mine held = mine.get(partition);
        if (held != null) {
            return held.state == State.OPEN ? 0 : looks;
        }
        NodeInfo owner = view.ownerOf(partition).orElse(null);
        return owner == null || owner.refused().contains(partition) ? looks - 1 : looks;
    }

    /** Releases all partitions for node shutdown. Returns immediately. */
    public void end() {
        loop.execute(() -> {
            ending = true;
            review();
        });
    }

    private void shun(String partition) {
        Mine shunned = new Mine(view.session());
        shunned.state = State.SHUNNED;
        mine.put(partition, shunned);
        places.later(FENCED_MILLIS, () -> {
            mine.remove(partition, shunned);
            review();
        });
    }

    private void review() {
        if (!ending && view.nodes().isEmpty()) {
            return;
        }
        kinds.forEach((role, partitions) -> {
            Map<String, String> targets = targets(role, partitions);
            partitions.forEach(partition -> review(partition, targets.get(partition)));
        });
    }

    private Map<String, String> targets(Role role, Collection<String> partitions) {
        return Placement.of(partitions, view.nodesThatAre(role));
    }

    private void review(String partition, @Nullable String target) {
        Mine held = mine.get(partition);
        if (held == null) {
            if (!ending && me.equals(target) && !view.owners().containsKey(partition)) {
                claim(partition);
            }
        } else if (held.state == State.OPEN && (ending || (!held.isStuck && mustMove(target)))) {
            handOver(partition, held);
        }
    }

    /**
     * Returns whether a partition should move now. Concurrent moves are limited, and a partition with no target node
     * stays on this node.
     */
    private boolean mustMove(@Nullable String target) {
        return target != null && !target.equals(me) && moving() < moves;
    }

    private long moving() {
        return mine.values().stream()
                .filter(held ->
                        held.state == State.DRAINING || held.state == State.CLOSING || held.state == State.RELEASING)
                .count();
    }

    private void claim(String partition) {
        Mine held = new Mine(view.session());
        mine.put(partition, held);
        registry.claim(held.session, partition, isMine -> loop.execute(() -> claimed(partition, held, isMine)));
    }

    private void claimed(String partition, Mine held, boolean isMine) {
        if (!isMine || held.session != view.session()) {
            mine.remove(partition);
            // Apply any view changes that arrived during the claim.
            review();
        } else if (ending) {
            release(partition, held, () -> {});
        } else {
            held.state = State.OPEN;
            places.open(partition);
            review();
        }
    }

    private void handOver(String partition, Mine held) {
        held.state = State.DRAINING;
        places.drain(partition, !ending, isDrained -> loop.execute(() -> drained(partition, held, isDrained)));
    }

    private void drained(String partition, Mine held, boolean isDrained) {
        if (held.state != State.DRAINING) {
            // The partition was lost while draining.
            return;
        }
        if (isDrained || ending) {
            close(partition, held, () -> {});
            return;
        }
        LOG.info(
                "Postponing handover of partition {} until its state can be stored; it keeps serving on" + " this node",
                partition);
        held.state = State.OPEN;
        held.isStuck = true;
        places.later(STUCK_MILLIS, () -> {
            held.isStuck = false;
            review();
        });
        review();
    }

    private void close(String partition, Mine held, Runnable then) {
        held.state = State.CLOSING;
        places.close(partition, () -> loop.execute(() -> release(partition, held, then)));
    }

    private void release(String partition, Mine held, Runnable then) {
        if (held.session != view.session()) {
            released(partition, then);
            return;
        }
        held.state = State.RELEASING;
        registry.release(held.session, partition, () -> loop.execute(() -> released(partition, then)));
    }

    private void released(String partition, Runnable then) {
        mine.remove(partition);
        then.run();
        review();
    }
}
