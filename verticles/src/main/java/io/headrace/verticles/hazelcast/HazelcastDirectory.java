/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.hazelcast;

import io.headrace.platform.DaemonThreads;
import io.headrace.verticles.cluster.ApplicationDirectory;
import io.vertx.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locates applications through Hazelcast. The member starts in the background and is restarted if it fails, so the node
 * serves clients even if Hazelcast cannot bind or join.
 *
 * <p>Hazelcast can lose registrations and their change events in a split, and other members delete the registrations of a
 * node's previous run by node ID. This class therefore renews its registrations and lookups periodically. Thread-safe.
 */
public final class HazelcastDirectory implements ApplicationDirectory, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HazelcastDirectory.class);

    private static final long RENEWAL_SECONDS = 3;

    /** Bounds the time for which Vert.x queues the messages that wait for a lookup. */
    private static final long LOOKUP_TIMEOUT_SECONDS = 30;

    /**
     * The state of the member.
     *
     * @param nodes the IDs of the Headrace nodes in its cluster, including this one; empty until it has joined
     * @param applications the number of applications in its cluster
     * @param error why the last attempt to start or renew failed, if it did
     */
    public record Status(Set<String> nodes, int applications, Optional<String> error) {}

    private record LocalBus(Vertx vertx, NodeInfo address, RegistrationListener listener) {}

    private record Registration(String address, RegistrationInfo info) {}

    private final HazelcastOptions options;
    private final Set<Registration> registrations = ConcurrentHashMap.newKeySet();
    private final Set<Registration> withdrawn = ConcurrentHashMap.newKeySet();
    private final Set<String> lookedUp = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("hazelcast-member"));

    private volatile @Nullable LocalBus bus;
    private volatile @Nullable HazelcastMember member;
    private volatile Optional<String> error = Optional.empty();

    /** Confined to the executor. */
    private boolean isDisabled;

    /** Creates a directory that knows no applications until it is started. */
    public HazelcastDirectory(HazelcastOptions options) {
        this.options = options;
    }

    /** Starts joining in the background. The directory must be attached to an event bus. */
    public void start() {
        var unused = executor.scheduleWithFixedDelay(this::maintain, 0, RENEWAL_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns the state of the member without blocking. */
    public Status status() {
        HazelcastMember current = member;
        return current == null
                ? new Status(Set.of(), 0, error)
                : new Status(current.nodes(), current.applications().size(), error);
    }

    /** Withdraws all local consumers, so that applications send to other nodes. The result may be delayed by an outage. */
    public CompletableFuture<Void> withdrawAll() {
        registrations.forEach(local -> removeRegistration(local.address, local.info));
        return CompletableFuture.runAsync(() -> Optional.ofNullable(member).ifPresent(this::removeWithdrawn), executor);
    }

    /** Starts leaving in the background. If the process exits first, the other members treat it as a crash. */
    @Override
    public void close() {
        if (!executor.isShutdown()) {
            executor.execute(this::stopMember);
            executor.shutdown();
        }
    }

    private void stopMember() {
        HazelcastMember current = member;
        member = null;
        if (current != null) {
            current.stop();
        }
    }

    private void maintain() {
        if (isDisabled) {
            return;
        }
        try {
            HazelcastMember previous = member;
            HazelcastMember current = previous;
            if (current == null || !current.isRunning()) {
                stopMember();
                current = HazelcastMember.start(options, new UpdateForwarder());
                member = current;
                LOG.info("Joined Hazelcast cluster \"{}\" at {}", options.clusterName(), options.advertised());
            }
            String clusterId = current.oldestClusterId().orElse(options.clusterId());
            if (!clusterId.equals(options.clusterId())) {
                leaveForeignCluster(clusterId);
                return;
            }
            if (current == previous || !expectsMoreNodes(current)) {
                renew(current);
            }
            error = Optional.empty();
        } catch (Throwable e) { // Anything that escapes would silently cancel the renewals.
            if (error.isEmpty()) {
                LOG.warn(
                        "Hazelcast is unavailable on {}:{}, so this node does not serve the event bus API; retrying."
                                + " Check --hazelcast-port and the network, or set --cluster-manager zookeeper. Cause: {}",
                        options.bind(),
                        options.port(),
                        e.getMessage());
            }
            error = Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /**
     * The first write distributes Hazelcast's 271 partitions over the members of that moment, and each later member
     * triggers their migration. Nodes that start together therefore give each other one renewal interval to join.
     */
    private boolean expectsMoreNodes(HazelcastMember current) {
        return current.nodes().size() < options.peers().get().size();
    }

    /** Requests would otherwise be distributed over both clusters. Retrying would only disturb the other cluster. */
    private void leaveForeignCluster(String clusterId) {
        String reason = "Hazelcast cluster \"" + options.clusterName() + "\" is in use by Headrace cluster " + clusterId
                + "; restart this cluster's nodes with another --hazelcast-cluster-name";
        LOG.error("This node does not serve the event bus API: {}", reason);
        error = Optional.of(reason);
        isDisabled = true;
        stopMember();
    }

    private void renew(HazelcastMember current) {
        current.<Void>call((manager, done) -> manager.setNodeInfo(bus().address, done))
                .await();
        for (Registration local : registrations) {
            current.<Void>call((manager, done) -> manager.addRegistration(local.address, local.info, done))
                    .await();
        }
        removeWithdrawn(current);
        RegistrationListener listener = bus().listener;
        for (String address : List.copyOf(lookedUp)) {
            // Removing first ensures that a concurrent lookup is not forgotten.
            lookedUp.remove(address);
            if (listener.wantsUpdatesFor(address)) {
                lookedUp.add(address);
                listener.registrationsUpdated(new RegistrationUpdateEvent(
                        address, lookUp(current, address).await()));
            }
        }
    }

    private void removeWithdrawn(HazelcastMember current) {
        for (Registration local : List.copyOf(withdrawn)) {
            current.<Void>call((manager, done) -> manager.removeRegistration(local.address, local.info, done))
                    .await();
            withdrawn.remove(local);
        }
    }

    private static Future<List<RegistrationInfo>> lookUp(HazelcastMember current, String address) {
        return current.call((manager, done) -> manager.getRegistrations(address, done));
    }

    private LocalBus bus() {
        return Objects.requireNonNull(bus);
    }

    @Override
    public void attach(Vertx vertx, NodeInfo address, RegistrationListener listener) {
        bus = new LocalBus(vertx, address, listener);
    }

    @Override
    public void getNodeInfo(String nodeId, Completable<NodeInfo> result) {
        HazelcastMember current = member;
        if (current != null && current.applications().contains(nodeId)) {
            completeOnCallerContext(current.call((manager, done) -> manager.getNodeInfo(nodeId, done)), result);
        } else {
            result.fail("node " + nodeId + " is not currently in the cluster");
        }
    }

    @Override
    public void getRegistrations(String address, Completable<List<RegistrationInfo>> result) {
        lookedUp.add(address);
        HazelcastMember current = member;
        if (current == null || current.applications().isEmpty()) {
            result.succeed(List.of());
        } else {
            completeOnCallerContext(lookUp(current, address), result);
        }
    }

    private <T> void completeOnCallerContext(Future<T> lookup, Completable<T> result) {
        Context caller = bus().vertx.getOrCreateContext();
        Future.fromCompletionStage(lookup.toCompletionStage(), caller)
                .timeout(LOOKUP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .onComplete(result);
    }

    @Override
    public void addRegistration(String address, RegistrationInfo registration) {
        registrations.add(new Registration(address, registration));
    }

    @Override
    public void removeRegistration(String address, RegistrationInfo registration) {
        Registration local = new Registration(address, registration);
        if (registrations.remove(local)) {
            withdrawn.add(local);
        }
    }

    /** Forwards only updates to application addresses, so that no member can redirect the commands between nodes. */
    private final class UpdateForwarder implements RegistrationListener {
        @Override
        public boolean wantsUpdatesFor(String address) {
            return lookedUp.contains(address) && bus().listener.wantsUpdatesFor(address);
        }

        @Override
        public void registrationsUpdated(RegistrationUpdateEvent event) {
            bus().listener.registrationsUpdated(event);
        }

        @Override
        public void registrationsLost() {
            // The next renewal repeats all lookups.
        }
    }
}
