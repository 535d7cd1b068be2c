/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.Placement;
import io.headrace.verticles.cluster.Registry;
import io.headrace.verticles.cluster.Role;
import io.headrace.verticles.control.Directory;
import io.headrace.verticles.host.Partitions;
import io.headrace.verticles.net.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Holds the latest cluster view, resolves partition owners and node addresses, and forwards changes to a listener.
 * Queries are thread-safe.
 *
 * <p>After a session loss, commands still go to the last known owner, which rejects them if it no longer owns the
 * partition. Client lookups return no address, because a client would fail at a stale address and then query this node
 * again.
 */
final class ClusterState implements Registry.Listener, Directory {
    private final String me;
    private final Partitions<SegmentCommand, SegmentReply> segments;
    private final List<String> segmentsNames;
    private final HandOvers handOvers;
    private volatile ClusterView view = ClusterView.EMPTY;
    private volatile boolean current;
    private volatile Registry.@Nullable Listener next;

    /** @param me this node's ID */
    ClusterState(String me, Partitions<SegmentCommand, SegmentReply> segments, List<String> segmentsNames) {
        this(me, segments, segmentsNames, HandOvers.LIMIT);
    }

    /** @param handOverLimit the maximum time that clients wait for a handover */
    ClusterState(
            String me,
            Partitions<SegmentCommand, SegmentReply> segments,
            List<String> segmentsNames,
            Duration handOverLimit) {
        this.me = me;
        this.segments = segments;
        this.segmentsNames = segmentsNames;
        this.handOvers = new HandOvers(segmentsNames, handOverLimit);
    }

    /** Sets the listener that receives changes, or removes it if null. */
    void tell(Registry.@Nullable Listener listener) {
        next = listener;
    }

    ClusterView view() {
        return view;
    }

    /**
     * Returns whether the view is current. Without a session, this node owns no partitions and cannot determine their
     * owners.
     */
    boolean isCurrent() {
        return current;
    }

    /** Returns whether a handover in progress may delay segment lookups on this node. */
    boolean isHandingOver() {
        return !handOvers.haveEnded();
    }

    /** Returns whether another node is known to own the segments partition with this index. */
    boolean isElsewhere(int partition) {
        return current
                && view.ownerOf(segmentsNames.get(partition))
                        .filter(owner -> !owner.id().equals(me))
                        .isPresent();
    }

    /**
     * Returns the ID of the node that receives a partition's commands. Returns null if no live node owns the partition,
     * or if this node is not yet registered and therefore cannot receive replies.
     */
    @Nullable
    String ownerOf(String partition) {
        ClusterView now = view;
        return now.nodes().containsKey(me)
                ? now.ownerOf(partition).map(NodeInfo::id).orElse(null)
                : null;
    }

    /** Returns a node's event bus address, or null if the node is not live. */
    @Nullable
    Endpoint busOf(String node) {
        NodeInfo found = view.nodes().get(node);
        return found == null ? null : found.bus();
    }

    /** Returns a node's HTTP address, or null if the node is not live. */
    @Nullable
    Endpoint httpOf(String node) {
        NodeInfo found = view.nodes().get(node);
        return found == null ? null : found.http();
    }

    @Override
    public void changed(ClusterView newView) {
        view = newView;
        current = true;
        handOvers.changed(newView);
        Registry.Listener told = next;
        if (told != null) {
            told.changed(newView);
        }
    }

    @Override
    public void sessionLost() {
        current = false;
        handOvers.changed(ClusterView.EMPTY);
        Registry.Listener told = next;
        if (told != null) {
            told.sessionLost();
        }
    }

    @Override
    public List<Endpoint> controllers() {
        return view.nodesThatAre(Role.CONTROLLER).stream()
                .map(NodeInfo::controller)
                .sorted((one, other) -> one.toString().compareTo(other.toString()))
                .toList();
    }

    @Override
    public CompletionStage<Optional<Endpoint>> storeOf(String segment) {
        String partition = NodePartitions.segmentsName(segments.indexOf(segment));
        return handOvers.endOf(partition).thenApply(ended -> storeOfPartition(partition));
    }

    /**
     * Falls back to the expected next owner of an unowned partition. A client that arrives too early is rejected and
     * repeats the lookup.
     */
    private Optional<Endpoint> storeOfPartition(String partition) {
        if (!current) {
            return Optional.empty(); // the client tries another controller
        }
        ClusterView now = view;
        return now.ownerOf(partition).or(() -> nextOwner(now, partition)).map(NodeInfo::store);
    }

    private Optional<NodeInfo> nextOwner(ClusterView now, String partition) {
        return Optional.ofNullable(Placement.of(segmentsNames, now.nodesThatAre(Role.STORE))
                        .get(partition))
                .map(now.nodes()::get);
    }
}
