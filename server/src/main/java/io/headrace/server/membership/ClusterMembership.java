/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.membership;

import io.headrace.server.FatalErrorHandler;
import io.headrace.server.StartException;
import io.headrace.server.health.PendingMoves;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.NodeFile;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterPartitions;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.SessionFile;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins a cluster, registers the node name, and leaves the cluster. Methods block, so use them only during startup and
 * shutdown.
 */
public final class ClusterMembership {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMembership.class);

    /** The file in the data directory that lets a restarted node close its previous ZooKeeper session. */
    public static final String SESSION_FILE = "session";

    private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(60);

    /** How long a stopping node waits for the next of its partitions to be released. */
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(4);

    /** How much longer than {@link #HANDOVER_TIMEOUT} a handover may take while it makes progress. */
    public static final Duration MAX_HANDOVER_EXTENSION = Duration.ofSeconds(16);

    /** The share of {@link #HANDOVER_TIMEOUT} spent waiting for the shutdown to become visible in the cluster view. */
    private static final Duration ANNOUNCE_TIMEOUT = Duration.ofSeconds(1);

    /**
     * How long a node keeps its ports open after handing over its partitions. If a Pravega client writer finds them
     * closed before it has been redirected, it retries this address for 20 seconds.
     */
    private static final Duration LINGER = Duration.ofSeconds(1);

    private static final int POLL_MILLIS = 20;

    /**
     * A cluster member.
     *
     * @param facts the cluster ID and partition layout
     * @param node the node name
     * @param storedLevel the feature level that the cluster metadata allowed when the node joined
     * @param isFounder whether the cluster had not assigned its partitions yet, so that this node waits for its peers
     * @param peers the view of the cluster before this node registered
     */
    public record Member(
            ClusterMetadata facts, String node, FeatureLevel storedLevel, boolean isFounder, ClusterView peers) {}

    private final Settings settings;
    private final String zooKeeper;
    private final int sessionMillis;

    public ClusterMembership(Settings settings, String zooKeeper, int sessionMillis) {
        this.settings = settings;
        this.zooKeeper = zooKeeper;
        this.sessionMillis = sessionMillis;
    }

    /**
     * Joins the cluster, creating it if necessary, and waits until the node name is available.
     *
     * @param storageCheck receives the cluster ID before a new directory is bound to it, and throws if long-term storage has
     *     another. A rebuild replaces the ID in that case, which would lock the directory out
     */
    public Member join(Path data, SessionFile session, Consumer<String> storageCheck)
            throws IOException, InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, (int) STARTUP_TIMEOUT.toMillis())) {
            admin.verifyBaseline();
            ClusterMetadata facts = validatePartitionCounts(
                    admin.getOrCreateMetadata(layout(UUID.randomUUID().toString(), settings)));
            if (Files.notExists(data.resolve(NodeFile.NAME))) {
                storageCheck.accept(facts.id());
            }
            String node = NodeFile.readOrCreate(data, settings, facts.id()).node();
            session.closePreviousSession(zooKeeper, sessionMillis);
            awaitNameAvailable(admin, node);
            ClusterView peers = admin.view();
            boolean isFounder = !settings.get(Settings.MEMBERS).isEmpty()
                    && peers.assignment().nodes().isEmpty();
            return new Member(facts, node, admin.storedLevel(), isFounder, peers);
        }
    }

    /** Starts the component that decides which stored formats this node may write. */
    public FormatUpgrader startFormatUpgrader(Member self, ZooKeeperRegistry registry, ClusterState state) {
        FormatUpgrader upgrader = new FormatUpgrader(
                self.storedLevel(),
                () -> registry.isConnected() ? state.view() : ClusterView.EMPTY,
                settings.get(Settings.FORMAT_UPGRADE_DELAY),
                new ZooKeeperUpdater(registry));
        upgrader.start();
        return upgrader;
    }

    /** Returns the slot tables for a new cluster with these settings. */
    public static ClusterMetadata layout(String id, Settings settings) {
        return PartitionCounts.CLUSTER.overriddenBy(settings).layout(id);
    }

    /** Validates the settings against the partition counts, which are cluster-wide and immutable. */
    private ClusterMetadata validatePartitionCounts(ClusterMetadata facts) {
        check(Settings.SEGMENTS_PARTITIONS, facts.segmentsPartitions());
        check(Settings.STREAMS_PARTITIONS, facts.streamsPartitions());
        return facts;
    }

    private void check(Setting<Optional<Integer>> setting, int actual) {
        int configured = settings.get(setting).orElse(actual);
        if (configured != actual) {
            throw new StartException(setting.name() + " is " + actual + " in this cluster and cannot be changed to "
                    + configured + ": remove the setting");
        }
    }

    /** Waits until no other node uses this name. Must precede any use of the name. */
    private void awaitNameAvailable(ClusterAdmin admin, String id) throws InterruptedException {
        long deadline = System.nanoTime() + registrationTimeout().toNanos();
        while (admin.view().nodes().containsKey(id)) {
            if (System.nanoTime() > deadline) {
                throw nameInUseError(id, null);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    /** Returns a timeout long enough for the session of a killed node to expire. */
    private Duration registrationTimeout() {
        return Duration.ofMillis(2L * sessionMillis + 5_000);
    }

    private StartException nameInUseError(String id, @Nullable Exception cause) {
        return new StartException(
                "failed to register this node in ZooKeeper at " + zooKeeper + ": most likely another node named " + id
                        + " is running; stop it, or start this node with an empty directory and another --"
                        + Settings.NODE.name(),
                cause);
    }

    /** Registers this node and blocks until the registration is visible to other nodes. */
    public void announce(ZooKeeperRegistry registry, NodeInfo self) throws InterruptedException {
        var unused = registry.replaced()
                .thenRun(() -> FatalErrorHandler.halt("Another process has registered as node " + self.id()
                        + ", probably from a copy of this data directory; halting the process. To run both, start this node"
                        + " with an empty directory and another --" + Settings.NODE.name()));
        registry.register(self);
        try {
            registry.registered()
                    .toCompletableFuture()
                    .get(registrationTimeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            throw nameInUseError(self.id(), e);
        }
    }

    /**
     * Waits until every partition has an owner and this node's partitions serve. Startup continues if they stop making
     * progress, because an incomplete or damaged cluster needs running nodes to be repaired.
     *
     * @param probe if present, also waits for pending moves, and until the partitions on all nodes serve
     */
    public static void awaitServing(
            String node,
            ClusterState state,
            ClusterPartitions partitions,
            PartitionHost host,
            Optional<ServingProbe> probe)
            throws InterruptedException {
        IntSupplier remaining = () -> {
            ClusterView view = state.view();
            Set<String> opened = host.partitions().stream()
                    .filter(partition -> partition.state() == HostedPartition.State.SERVING
                            || (probe.isEmpty() && partition.failure().isPresent()))
                    .<String>map(HostedPartition::name)
                    .collect(Collectors.toSet());
            return (view.nodes().containsKey(node) ? 0 : 1)
                    + (int) partitions
                            .all()
                            .filter(name ->
                                    view.owners().getOrDefault(name, node).equals(node) && !opened.contains(name))
                            .count()
                    + probe.map(remote -> remote.poll()
                                    + PendingMoves.of(
                                                    partitions.segments().size(),
                                                    partitions.streams().size(),
                                                    view)
                                            .size())
                            .orElse(0);
        };
        Duration patience = probe.isPresent() ? STARTUP_TIMEOUT : STARTUP_TIMEOUT.dividedBy(2);
        for (int left = remaining.getAsInt(); left > 0; left = remaining.getAsInt()) {
            int before = left;
            if (!await(() -> remaining.getAsInt() < before, System.nanoTime() + patience.toNanos())) {
                LOG.warn("Some partitions are not serving yet; see headrace cluster status");
                return;
            }
        }
    }

    /**
     * Hands over all partitions before any other component stops, so that other nodes can open them immediately. On
     * timeout, closes the session; other nodes then take over the remaining partitions and fence this node.
     *
     * @param release starts releasing all local partitions
     */
    public static void handOver(ZooKeeperRegistry registry, NodeInfo self, Runnable release, ClusterState state)
            throws InterruptedException {
        long deadline = System.nanoTime() + HANDOVER_TIMEOUT.toNanos();
        boolean hadPartitions = state.view().owners().containsValue(self.id());
        registry.register(self.withWeight(0));
        // Redirected writers query a controller immediately, and it must no longer return this node.
        await(() -> !acceptsPartitions(state, self.id()), System.nanoTime() + ANNOUNCE_TIMEOUT.toNanos());
        release.run();
        if (awaitHandedOver(state, self.id(), deadline)) {
            // Their lookups may still be pending on this node's controller.
            await(() -> !state.isHandingOver(), Math.max(deadline, System.nanoTime() + ANNOUNCE_TIMEOUT.toNanos()));
            if (hadPartitions && !state.view().owners().isEmpty()) {
                TimeUnit.MILLISECONDS.sleep(LINGER.toMillis());
            }
        } else {
            LOG.warn("Handover timed out; other nodes will recover the remaining partitions from the log");
            registry.close();
            state.onSessionLost(); // prevents redirecting writers back to this node
        }
        // The listeners' event loops stop before the session closes, so they must not receive further changes.
        state.removeListeners();
    }

    private static boolean acceptsPartitions(ClusterState state, String self) {
        NodeInfo info = state.view().nodes().get(self);
        return state.isCurrent() && info != null && info.weight() > 0;
    }

    /** Waits until all local partitions are closed and released. Each release extends the deadline. Returns false on timeout. */
    public static boolean awaitHandedOver(ClusterState state, String self, long deadline) throws InterruptedException {
        IntSupplier owned = () -> Collections.frequency(state.view().owners().values(), self);
        long limit = deadline + MAX_HANDOVER_EXTENSION.toNanos();
        long next = deadline;
        for (int left = owned.getAsInt(); left > 0; left = owned.getAsInt()) {
            int before = left;
            if (!await(() -> owned.getAsInt() < before, next)) {
                return false;
            }
            next = Math.min(limit, System.nanoTime() + HANDOVER_TIMEOUT.toNanos());
        }
        return true;
    }

    /**
     * Polls the condition and returns false on timeout.
     *
     * @param deadline a {@link System#nanoTime} value
     */
    private static boolean await(BooleanSupplier condition, long deadline) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        return true;
    }

    private record ZooKeeperUpdater(ZooKeeperRegistry registry) implements FormatUpgrader.ClusterUpdater {
        @Override
        public boolean raise(FeatureLevel level) throws InterruptedException {
            ClusterAdmin admin = registry.admin();
            return admin.view().featureLevel().supports(level) && admin.raiseStoredLevel(level);
        }

        @Override
        public void drain(String node) throws InterruptedException {
            registry.admin().setWeight(node, 0);
        }
    }
}
