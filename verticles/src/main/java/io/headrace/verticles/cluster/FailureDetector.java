/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Detects failed nodes before their sessions expire.
 *
 * <p>The nodes form a ring in the order of their IDs, and each node is pinged by the {@value #OBSERVERS} nodes before it,
 * its observers. After a missed ping, an observer connects to the node's event bus port. A refused connection means
 * that the process is gone, as in Ceph's {@code osd_fast_fail_on_connection_refused}. A firewall can also refuse
 * connections, so an eviction requires two observers that have reached this incarnation of the node, and happens at
 * most once per minute for each node. A node that is merely silent is never evicted.
 *
 * <p>Confined to one event loop. Time is counted in ticks, so a pause of this process does not count against its peers.
 */
public final class FailureDetector implements ClusterRegistry.Listener {
    /** The interval at which {@link #tick} must be called. */
    public static final long TICK_MILLIS = 250;

    static final int OBSERVERS = 3;
    static final long EVICTION_INTERVAL_TICKS = 60_000 / TICK_MILLIS;

    /** How long another observer's suspicion remains valid. Observers repeat it after each refused connection. */
    static final long SUSPICION_TICKS = 4;

    /** The ping interval for a node that keeps its session although it is unreachable. */
    private static final long UNREACHABLE_PING_TICKS = 8;

    /** Communicates with other nodes. Callbacks must run on the detector's event loop, after the call has returned. */
    public interface Transport {
        /** Pings a node. The callback runs only if the node responds. */
        void ping(String node, Runnable onResponse);

        /** Connects to a node's event bus port. The callback always runs, with whether the connection was refused. */
        void probe(NodeInfo node, Consumer<Boolean> onResult);

        /** Calls {@link FailureDetector#onSuspicion} on another observer. The message may be lost. */
        void sendSuspicion(String observer, String node, long incarnation);

        /** Attempts to remove one incarnation of a node from the registry. */
        void evict(String node, long incarnation);
    }

    /** One incarnation of another node. */
    private static final class Peer {
        final NodeInfo node;
        final long incarnation;
        final List<Runnable> waiters = new ArrayList<>();

        boolean hasResponded;
        boolean isAwaitingResponse;
        long silentTicks;
        boolean isProbing;

        /** Whether the latest connection since the last response was refused. */
        boolean isRefusing;

        /** The remaining validity of another observer's suspicion. */
        long suspicionTicks;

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

    private final String nodeId;
    private final long maxWaitTicks;
    private final Transport transport;
    private final Map<String, Peer> peers = new HashMap<>();

    /** The tick until which each recently evicted node is exempt from eviction. */
    private final Map<String, Long> exemptions = new HashMap<>();

    private ClusterView view = ClusterView.EMPTY;
    private List<String> ring = List.of();
    private long ticks;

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

    @Override
    public void onViewChanged(ClusterView newView) {
        // Other nodes cannot respond to an unregistered node.
        view = newView.nodes().containsKey(nodeId) ? newView : ClusterView.EMPTY;
        ring = view.nodes().keySet().stream().sorted().toList();
        List<Peer> departed = peers.values().stream()
                .filter(peer -> !view.nodes().containsKey(peer.node.id())
                        || view.incarnationOf(peer.node.id()) != peer.incarnation)
                .toList();
        for (Peer peer : departed) {
            peers.remove(peer.node.id());
            if (peer.isRefusing || peer.suspicionTicks > 0) {
                exemptions.putIfAbsent(peer.node.id(), ticks + EVICTION_INTERVAL_TICKS);
            }
        }
        view.nodes().forEach((id, node) -> {
            if (!id.equals(nodeId)) {
                peers.computeIfAbsent(id, added -> new Peer(node, view.incarnationOf(id)));
            }
        });
        departed.forEach(Peer::releaseWaiters);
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

    /** Sends the periodic pings and checks the nodes that have not responded. */
    public void tick() {
        ticks++;
        exemptions.values().removeIf(until -> until <= ticks);
        List<String> observed = neighbours(nodeId, 1);
        for (Peer peer : List.copyOf(peers.values())) {
            peer.suspicionTicks = Math.max(0, peer.suspicionTicks - 1);
            boolean isObserved = observed.contains(peer.node.id());
            if (peer.isAwaitingResponse) {
                onMissedPing(peer, isObserved);
            } else if (isObserved) {
                ping(peer);
            }
        }
    }

    private void onMissedPing(Peer peer, boolean isObserved) {
        if (++peer.silentTicks >= maxWaitTicks) {
            peer.releaseWaiters();
            if (peer.silentTicks % UNREACHABLE_PING_TICKS != 0) {
                return;
            }
        }
        ping(peer);
        if (isObserved && mayEvict(peer) && !peer.isProbing) {
            peer.isProbing = true;
            transport.probe(peer.node, isRefused -> onProbed(peer, isRefused));
        }
    }

    private void ping(Peer peer) {
        peer.isAwaitingResponse = true;
        transport.ping(peer.node.id(), () -> {
            peer.hasResponded = true;
            peer.isAwaitingResponse = false;
            peer.isRefusing = false;
            peer.silentTicks = 0;
            peer.releaseWaiters();
        });
    }

    private void onProbed(Peer peer, boolean isRefused) {
        peer.isProbing = false;
        peer.isRefusing = isRefused && peer.silentTicks > 0;
        if (peer.isRefusing && mayEvict(peer)) {
            for (String observer : neighbours(peer.node.id(), -1)) {
                if (!observer.equals(nodeId)) {
                    transport.sendSuspicion(observer, peer.node.id(), peer.incarnation);
                }
            }
            evictIfConfirmed(peer);
        }
    }

    /** Records that a node has refused a connection from another observer. */
    public void onSuspicion(String node, long incarnation) {
        Peer peer = peers.get(node);
        if (peer != null && peer.incarnation == incarnation) {
            peer.suspicionTicks = SUSPICION_TICKS;
            evictIfConfirmed(peer);
        }
    }

    private void evictIfConfirmed(Peer peer) {
        if (peer.isRefusing && peer.suspicionTicks > 0 && mayEvict(peer)) {
            transport.evict(peer.node.id(), peer.incarnation);
        }
    }

    /** Excludes drained nodes, because a node that shuts down closes its ports before its session. */
    private boolean mayEvict(Peer peer) {
        String id = peer.node.id();
        NodeInfo current = view.nodes().get(id);
        return current != null
                && peers.get(id) == peer
                && peer.hasResponded
                && !exemptions.containsKey(id)
                && (current.weight() > 0 || view.owners().containsValue(id));
    }

    /** Returns the nodes that a node observes (direction 1) or is observed by (direction -1). */
    private List<String> neighbours(String node, int direction) {
        int index = ring.indexOf(node);
        return IntStream.rangeClosed(1, Math.min(OBSERVERS, ring.size() - 1))
                .mapToObj(distance -> ring.get(Math.floorMod(index + direction * distance, ring.size())))
                .toList();
    }
}
