/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.server.partition.NodePartitions;
import io.headrace.verticles.cluster.AssignmentPlanner;
import io.headrace.verticles.cluster.ClusterPartitions;
import io.headrace.verticles.cluster.ClusterRegistry;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.control.EndpointDirectory;
import io.headrace.verticles.host.PartitionRouter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds the latest cluster view, resolves partition owners and node addresses, and forwards changes to listeners.
 * Queries are thread-safe.
 *
 * <p>After a session loss, commands still go to the last known owner, which rejects them if it no longer owns the
 * partition. Client lookups return no address, because a client would fail at a stale address and then query this node
 * again.
 */
public final class ClusterState implements ClusterRegistry.Listener, EndpointDirectory {
    private final String nodeId;
    private final PartitionRouter<SegmentCommand, SegmentReply> segments;
    private final List<String> segmentsNames;
    private final HandoverTracker handovers;
    private volatile ClusterView view = ClusterView.EMPTY;
    private volatile boolean current;
    private final List<ClusterRegistry.Listener> listeners = new CopyOnWriteArrayList<>();
    private volatile Function<String, CompletionStage<Void>> livenessCheck =
            node -> CompletableFuture.completedFuture(null);

    /** @param nodeId this node's ID */
    public ClusterState(
            String nodeId, PartitionRouter<SegmentCommand, SegmentReply> segments, List<String> segmentsNames) {
        this(nodeId, segments, segmentsNames, HandoverTracker.DEFAULT_TIMEOUT);
    }

    /** @param handoverTimeout the maximum time that clients wait for a handover */
    ClusterState(
            String nodeId,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            List<String> segmentsNames,
            Duration handoverTimeout) {
        this.nodeId = nodeId;
        this.segments = segments;
        this.segmentsNames = segmentsNames;
        this.handovers = new HandoverTracker(segmentsNames, handoverTimeout);
    }

    /** Adds a listener for subsequent changes. */
    public void addListener(ClusterRegistry.Listener listener) {
        listeners.add(listener);
    }

    void removeListeners() {
        listeners.clear();
    }

    /** Sets the check that delays a lookup until the owner, given by its ID, has responded or left the cluster. */
    public void setLivenessCheck(Function<String, CompletionStage<Void>> check) {
        livenessCheck = check;
    }

    public ClusterView view() {
        return view;
    }

    /**
     * Returns whether the view is current. Without a session, this node serves no partitions and cannot determine their
     * owners.
     */
    public boolean isCurrent() {
        return current;
    }

    /** Returns whether a handover in progress may delay segment lookups on this node. */
    boolean isHandingOver() {
        return !handovers.allSettled();
    }

    /** Returns whether another node is known to own the segments partition with this index. */
    public boolean isRemote(int partition) {
        return current
                && view.ownerOf(segmentsNames.get(partition))
                        .filter(owner -> !owner.id().equals(nodeId))
                        .isPresent();
    }

    /**
     * Returns the ID of the node that receives a partition's commands. Returns null if no live node owns the partition,
     * or if this node is not yet registered and therefore cannot receive replies.
     */
    @Nullable
    public String ownerOf(String partition) {
        ClusterView snapshot = view;
        return snapshot.nodes().containsKey(nodeId)
                ? snapshot.ownerOf(partition).map(NodeInfo::id).orElse(null)
                : null;
    }

    /** See {@link ClusterView#nextHop}. */
    public String nextHopTo(String node) {
        return view.nextHop(nodeId, node);
    }

    /** Returns a node's event bus address, or null if the node is not live. */
    @Nullable
    public Endpoint busOf(String node) {
        NodeInfo found = view.nodes().get(node);
        return found == null ? null : found.bus();
    }

    @Override
    public void onViewChanged(ClusterView newView) {
        view = newView;
        current = true;
        handovers.onViewChanged(newView);
        listeners.forEach(listener -> listener.onViewChanged(newView));
    }

    @Override
    public void onSessionLost() {
        current = false;
        handovers.onViewChanged(ClusterView.EMPTY);
        listeners.forEach(ClusterRegistry.Listener::onSessionLost);
    }

    @Override
    public List<Endpoint> controllers() {
        return view.reachableNodes().stream()
                .map(NodeInfo::controller)
                .sorted((one, other) -> one.toString().compareTo(other.toString()))
                .toList();
    }

    @Override
    public CompletionStage<Optional<Endpoint>> storeOf(String segment) {
        return liveStoreOf(NodePartitions.segmentsName(segments.indexOf(segment)));
    }

    /**
     * Waits for an owner that responds. The Pravega client would cache the address of a dead owner for 20 seconds, and
     * its backoff would extend that outage to almost a minute.
     */
    private CompletionStage<Optional<Endpoint>> liveStoreOf(String partition) {
        return handovers.whenSettled(partition).thenCompose(settled -> {
            String owner = ownerOf(partition);
            if (owner == null || owner.equals(nodeId)) {
                return CompletableFuture.completedFuture(storeOfPartition(partition));
            }
            return livenessCheck
                    .apply(owner)
                    .thenCompose(checked -> owner.equals(ownerOf(partition))
                            ? CompletableFuture.completedFuture(storeOfPartition(partition))
                            : liveStoreOf(partition));
        });
    }

    /**
     * Falls back to the expected next owner of an unowned partition. A client that arrives too early is rejected and
     * repeats the lookup.
     */
    private Optional<Endpoint> storeOfPartition(String partition) {
        if (!current) {
            return Optional.empty(); // the client tries another controller
        }
        ClusterView snapshot = view;
        return snapshot.ownerOf(partition)
                .or(() -> nextOwner(snapshot, partition))
                .map(NodeInfo::store);
    }

    private Optional<NodeInfo> nextOwner(ClusterView snapshot, String partition) {
        return Optional.ofNullable(AssignmentPlanner.targets(new ClusterPartitions(segmentsNames, List.of()), snapshot)
                        .get(partition))
                .map(snapshot.nodes()::get);
    }
}
