/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.codecs.node.Endpoint;
import io.headrace.platform.ConnectErrorMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the nodes that this node cannot connect to, and publishes them in its registration. All nodes derive the same
 * {@linkplain ClusterView#unreachable verdict} from these reports, and evict an unreachable node that still owns partitions.
 *
 * <p>Only a connection attempt counts, because the kernel accepts connections for an overloaded or paused process. A
 * missed ping merely triggers one. A node is reported once attempts have failed for 1.5 s, or at once if it refuses
 * a connection, as in Ceph's {@code osd_fast_fail_on_connection_refused}. The report stays until an attempt succeeds, so a
 * node that rejoins receives no partitions before it has been reached.
 *
 * <p>Confined to one event loop. Time is counted in ticks, so a pause of this process does not count against its peers.
 */
public final class FailureDetector implements ClusterRegistry.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(FailureDetector.class);

    /** The interval at which {@link #tick} must be called. */
    public static final long TICK_MILLIS = 250;

    /** The timeout for {@link Transport#probe}. It allows for the retransmission of the connection request after 1 s. */
    public static final int CONNECT_TIMEOUT_MILLIS = 1_500;

    static final long FAILING_TICKS = CONNECT_TIMEOUT_MILLIS / TICK_MILLIS;

    /** Larger clusters ping their nodes in rotation. */
    static final int MAX_PINGS_PER_TICK = 5;

    /** A firewall can block new connections while pings continue on an old one. */
    static final long PINGS_PER_PROBE = 8;

    /** How long a node is reported after it has left the cluster. */
    static final long RETENTION_TICKS = 120_000 / TICK_MILLIS;

    /** Communicates with other nodes. Callbacks must run on the detector's event loop, after the call has returned. */
    public interface Transport {
        /** Pings a node. The callback runs only if the node responds. */
        void ping(String node, Runnable onResponse);

        /** Connects to a node's event bus port. The callback always runs, with the error or empty. */
        void probe(NodeInfo node, Consumer<Optional<String>> onResult);

        /** Attempts to set {@link NodeInfo#unreachable} in this node's registration. */
        void report(Set<String> nodes);

        /** Attempts to remove one incarnation of a node from the registry. */
        void evict(String node, long incarnation);
    }

    /**
     * The reason why a node is reported.
     *
     * @param error the latest connection error
     */
    public record Failure(Endpoint address, String error) {
        /** Returns whether the node's machine responds, although its process does not. */
        public boolean isRefusal() {
            return error.equals(ConnectErrorMessages.REFUSED);
        }

        @Override
        public String toString() {
            return address + ": " + error;
        }
    }

    /** One incarnation of another node. */
    private static final class Peer {
        final NodeInfo node;
        final long incarnation;
        final List<Runnable> waiters = new ArrayList<>();

        boolean isAwaitingResponse;
        long silentTicks;
        boolean isProbing;

        /** Null unless the latest connection attempt has failed. */
        @Nullable
        Failure failure;

        /** The time since the start of the first attempt after the last successful one. */
        long failingTicks;

        /** The tick at which the latest completed attempt started. */
        long attemptTick;

        /** Whether the node has responded to a relayed ping since it was reported, which shows that only the link has failed. */
        boolean respondsThroughRelay;

        Peer(NodeInfo node, long incarnation) {
            this.node = node;
            this.incarnation = incarnation;
        }

        void releaseWaiters() {
            List<Runnable> released = List.copyOf(waiters);
            waiters.clear();
            released.forEach(Runnable::run);
        }
    }

    private record Outage(Failure failure, long firstTick, long lastTick, long attemptTick) {}

    private final String nodeId;
    private final long maxWaitTicks;
    private final Transport transport;
    private final Map<String, Peer> peers = new TreeMap<>();
    private final Map<String, Outage> outages = new HashMap<>();
    private volatile Map<String, Failure> failures = Map.of();
    private volatile boolean hasBrokenLink;
    private ClusterView view = ClusterView.EMPTY;
    private long ticks;
    private long lastCutOffTick = -1;

    /**
     * Creates a detector without peers.
     *
     * @param maxWaitMillis how long {@link #awaitResponse} waits for a silent node; should exceed the session timeout
     */
    public FailureDetector(String nodeId, long maxWaitMillis, Transport transport) {
        this.nodeId = nodeId;
        this.maxWaitTicks = maxWaitMillis / TICK_MILLIS;
        this.transport = transport;
    }

    /** Returns the nodes that this node reports, by ID, including those that have left recently. Thread-safe. */
    public Map<String, Failure> failures() {
        return failures;
    }

    /**
     * Returns whether this node cannot connect to a running owner of partitions, while another node can connect to all nodes.
     * Thread-safe.
     */
    public boolean hasBrokenLink() {
        return hasBrokenLink;
    }

    @Override
    public void onViewChanged(ClusterView newView) {
        ClusterView previous = view;
        // Other nodes cannot respond to an unregistered node.
        view = newView.nodes().containsKey(nodeId) ? newView : ClusterView.EMPTY;
        List<Peer> departed = peers.values().stream()
                .filter(peer -> !view.nodes().containsKey(peer.node.id())
                        || view.incarnationOf(peer.node.id()) != peer.incarnation)
                .toList();
        departed.forEach(peer -> peers.remove(peer.node.id()));
        Set<String> reportedBefore = reportedIn(previous);
        Set<String> reported = reportedIn(view);
        view.nodes().forEach((id, node) -> {
            if (!id.equals(nodeId)) {
                boolean isNew = !peers.containsKey(id);
                Peer peer = peers.computeIfAbsent(id, added -> new Peer(node, view.incarnationOf(id)));
                if (isNew || (reported.contains(id) && !reportedBefore.contains(id))) {
                    probe(peer);
                }
            }
        });
        departed.forEach(Peer::releaseWaiters);
        if (!view.unreachable().equals(previous.unreachable())) {
            evictUnreachableOwners();
        }
    }

    private static Set<String> reportedIn(ClusterView view) {
        return view.nodes().values().stream()
                .flatMap(node -> node.unreachable().stream())
                .collect(Collectors.toSet());
    }

    @Override
    public void onSessionLost() {
        onViewChanged(ClusterView.EMPTY);
    }

    /**
     * Runs the callback once the node has responded to a ping or left the cluster. Concurrent callers share one ping.
     * Does not wait for a node that has been silent for the maximum time: that node has kept its session, so it is alive
     * and only unreachable from here.
     */
    public void awaitResponse(String node, Runnable callback) {
        Peer peer = peers.get(node);
        if (peer == null || peer.silentTicks >= maxWaitTicks) {
            callback.run();
            return;
        }
        peer.waiters.add(callback);
        if (!peer.isAwaitingResponse) {
            ping(peer);
        }
    }

    /** Sends the periodic pings and probes, and repeats the registry updates that have not taken effect. */
    public void tick() {
        long turn = ++ticks;
        int interval = (peers.size() + MAX_PINGS_PER_TICK - 1) / MAX_PINGS_PER_TICK;
        for (Peer peer : List.copyOf(peers.values())) {
            turn++;
            peer.failingTicks += peer.isProbing || peer.failure != null ? 1 : 0;
            recordOutage(peer);
            if (peer.isAwaitingResponse && ++peer.silentTicks >= maxWaitTicks) {
                peer.releaseWaiters();
            }
            boolean isSuspect = peer.isAwaitingResponse || peer.failure != null;
            // A node that keeps its session although it is unreachable can stay so for a long time.
            boolean isUrgent = isSuspect && Math.max(peer.silentTicks, peer.failingTicks) < maxWaitTicks;
            boolean isProbeDue = isUrgent || turn % (interval * PINGS_PER_PROBE) == 0;
            if (isProbeDue || (!isSuspect && turn % interval == 0)) {
                ping(peer);
            }
            if (isProbeDue) {
                probe(peer);
            }
        }
        outages.values().removeIf(outage -> ticks - outage.lastTick > RETENTION_TICKS);
        publish();
        evictUnreachableOwners();
    }

    private void ping(Peer peer) {
        peer.isAwaitingResponse = true;
        String id = peer.node.id();
        boolean isRelayed = outages.containsKey(id) && !view.nextHop(nodeId, id).equals(id);
        transport.ping(id, () -> {
            peer.respondsThroughRelay = isRelayed;
            peer.isAwaitingResponse = false;
            peer.silentTicks = 0;
            peer.releaseWaiters();
        });
    }

    private void probe(Peer peer) {
        if (!peer.isProbing && peer.node.bus().port() != 0) {
            peer.isProbing = true;
            long start = ticks;
            transport.probe(peer.node, error -> onProbed(peer, start, error));
        }
    }

    private void onProbed(Peer peer, long startTick, Optional<String> error) {
        peer.isProbing = false;
        if (peers.get(peer.node.id()) != peer) {
            return;
        }
        peer.failure = error.map(text -> new Failure(peer.node.bus(), text)).orElse(null);
        peer.attemptTick = startTick;
        if (error.isEmpty()) {
            peer.failingTicks = 0;
            Outage ended = outages.remove(peer.node.id());
            if (ended != null) {
                LOG.info(
                        "Node {} accepts connections again after {} s",
                        peer.node.id(),
                        (ticks - ended.firstTick) * TICK_MILLIS / 1_000);
            }
        }
        recordOutage(peer);
        publish();
    }

    private void recordOutage(Peer peer) {
        String id = peer.node.id();
        Failure failure = peer.failure;
        if (failure == null || (peer.failingTicks < FAILING_TICKS && !(failure.isRefusal() && isInService(id)))) {
            return;
        }
        Outage known = outages.get(id);
        outages.put(
                id,
                new Outage(
                        failure, known == null ? ticks - peer.failingTicks : known.firstTick, ticks, peer.attemptTick));
        if (known == null) {
            LOG.warn(
                    "Cannot connect to node {} at {}; check its machine, the network and its advertised-bus",
                    id,
                    failure);
        }
    }

    /** Excludes drained nodes, because a node that shuts down closes its ports before its session. */
    private boolean isInService(String id) {
        NodeInfo current = view.nodes().get(id);
        return current != null && (current.weight() > 0 || view.owners().containsValue(id));
    }

    private void publish() {
        failures = outages.entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, outage -> outage.getValue().failure));
        hasBrokenLink = peers.values().stream()
                        .anyMatch(peer -> peer.respondsThroughRelay
                                && peer.failure != null
                                && view.owners().containsValue(peer.node.id()))
                && peers.keySet().stream().anyMatch(this::reachesAllNodes);
        if (isCutOff()) {
            lastCutOffTick = ticks;
        }
        NodeInfo self = view.nodes().get(nodeId);
        if (self != null) {
            Set<String> reported = new HashSet<>();
            outages.forEach((node, outage) -> {
                if (outage.attemptTick > lastCutOffTick || self.unreachable().contains(node)) {
                    reported.add(node);
                }
            });
            if (!reported.equals(self.unreachable())) {
                transport.report(reported);
            }
        }
    }

    private boolean reachesAllNodes(String id) {
        NodeInfo node = view.nodes().get(id);
        return node != null && node.unreachable().stream().noneMatch(view.nodes()::containsKey);
    }

    /**
     * Returns whether this node has no session, or cannot reach half of the cluster. Attempts from that time prove nothing: a
     * shared fault would otherwise evict the node whose outage the others notice first, or whose return they notice last.
     */
    private boolean isCutOff() {
        long failing = peers.values().stream()
                .filter(peer -> peer.failure != null || peer.failingTicks >= FAILING_TICKS / 2)
                .count();
        return 2 * failing >= view.nodes().size();
    }

    private void evictUnreachableOwners() {
        for (String node : view.unreachable()) {
            if (!node.equals(nodeId) && view.owners().containsValue(node)) {
                transport.evict(node, view.incarnationOf(node));
            }
        }
    }
}
