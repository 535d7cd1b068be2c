/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.server.StartException;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.NodeFile;
import io.headrace.verticles.cluster.ClusterFacts;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.host.Partitions;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** How a node finds its cluster, takes a name in it, and leaves it. Waits for others: only for the start and the end of a node. */
public final class ClusterMembership {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMembership.class);

    /** File in the data directory by which a node that is started again ends its former session. */
    static final String SESSION = "session";

    private static final Duration START_LIMIT = Duration.ofSeconds(60);
    private static final Duration END_LIMIT = Duration.ofSeconds(4);

    /** The part of that time in which a node waits until the cluster knows that it ends. */
    private static final Duration ANNOUNCE_LIMIT = Duration.ofSeconds(1);

    /**
     * How long a node keeps its ports open when others have taken its partitions. A writer of the published client that finds them closed
     * before it has heard of that goes on trying this address for 20 seconds.
     */
    private static final Duration LINGER = Duration.ofSeconds(1);

    private static final int POLL_MILLIS = 20;

    /**
     * A node of a cluster.
     *
     * @param facts of the cluster
     * @param node its name there
     */
    record Member(ClusterFacts facts, String node) {}

    private final Settings settings;
    private final String zooKeeper;
    private final int sessionMillis;

    ClusterMembership(Settings settings, String zooKeeper, int sessionMillis) {
        this.settings = settings;
        this.zooKeeper = zooKeeper;
        this.sessionMillis = sessionMillis;
    }

    /** Finds the cluster, or founds it, and takes a name in it. */
    Member enter(Path data) throws IOException, InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, (int) START_LIMIT.toMillis())) {
            ClusterFacts facts =
                    agreedUpon(admin.factsOr(layout(UUID.randomUUID().toString(), settings)));
            String node = NodeFile.readOrCreate(data, settings, facts.id()).node();
            awaitName(admin, node, data);
            return new Member(facts, node);
        }
    }

    /** The slot tables that a cluster gets when it is created with these settings. */
    public static ClusterFacts layout(String id, Settings settings) {
        return new ClusterFacts(
                id,
                table(settings.get(Settings.SEGMENTS_PARTITIONS)),
                table(settings.get(Settings.STREAMS_PARTITIONS)));
    }

    private static List<Integer> table(int partitions) {
        return Arrays.stream(Partitions.evenTable(partitions)).boxed().toList();
    }

    /** Checks the settings against the numbers of partitions, which are the same for the whole cluster and never change. */
    private ClusterFacts agreedUpon(ClusterFacts facts) {
        check(Settings.SEGMENTS_PARTITIONS, facts.segmentsPartitions());
        check(Settings.STREAMS_PARTITIONS, facts.streamsPartitions());
        return facts;
    }

    private void check(Setting<Integer> setting, int inForce) {
        if (!settings.isDefault(setting) && settings.get(setting) != inForce) {
            throw new StartException(setting.name() + " is " + inForce + " in this cluster and cannot be changed to "
                    + settings.get(setting) + ": leave the setting out");
        }
    }

    /**
     * Waits until no other node uses this name, before anything is done under it. A data directory with the session of a
     * former run does not wait: that session is ended instead.
     */
    private void awaitName(ClusterAdmin admin, String id, Path data) throws InterruptedException {
        long deadline = System.nanoTime() + nameLimit().toNanos();
        while (!Files.exists(data.resolve(SESSION)) && admin.view().nodes().containsKey(id)) {
            if (System.nanoTime() > deadline) {
                throw nameIsTaken(id, null);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    /** By this time the session of a killed node has expired. */
    private Duration nameLimit() {
        return Duration.ofMillis(2L * sessionMillis + 5_000);
    }

    private StartException nameIsTaken(String id, @Nullable Exception cause) {
        return new StartException(
                "this node could not be announced in ZooKeeper at " + zooKeeper + ": most likely another node named "
                        + id + " is running; stop it, or choose another name with --" + Settings.NODE.name(),
                cause);
    }

    /** Lets other nodes know of this one; returns when they do. */
    void announce(ZooKeeperRegistry registry, NodeInfo me) throws InterruptedException {
        registry.announce(me);
        try {
            registry.announced().toCompletableFuture().get(nameLimit().toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            throw nameIsTaken(me.id(), e);
        }
    }

    /**
     * Waits until every partition has an owner, so that clients find all of them at once. If that takes long the node
     * starts anyway.
     */
    static void awaitOwners(ClusterState state, NodePartitions partitions) throws InterruptedException {
        BooleanSupplier allOwned = () -> state.view().owners().keySet().containsAll(partitions.segmentsNames())
                && state.view().owners().keySet().containsAll(partitions.streamsNames());
        if (!await(allOwned, System.nanoTime() + START_LIMIT.toNanos() / 2)) {
            LOG.warn(
                    "not every partition has an owner yet: headrace cluster status shows whether there is a node for each role");
        }
    }

    /**
     * Hands all partitions over before any other part of this node ends, so that other nodes can open them at once. If that
     * takes too long, ends the session: other nodes then take the rest at once, and their logs fence this one.
     *
     * @param release begins to release all partitions of this node
     */
    static void handOver(ZooKeeperRegistry registry, NodeInfo me, Runnable release, ClusterState state)
            throws InterruptedException {
        long deadline = System.nanoTime() + END_LIMIT.toNanos();
        boolean hadPartitions = state.view().owners().containsValue(me.id());
        registry.announce(me.weighing(0));
        // Writers that are sent away ask a controller at once, which must not name this node then.
        await(() -> !takesPartitions(state, me.id()), System.nanoTime() + ANNOUNCE_LIMIT.toNanos());
        release.run();
        if (awaitHandedOver(state, me.id(), deadline)) {
            // They may have asked this node's own.
            await(() -> !state.isHandingOver(), deadline);
            if (hadPartitions && !state.view().owners().isEmpty()) {
                TimeUnit.MILLISECONDS.sleep(LINGER.toMillis());
            }
        } else {
            LOG.warn("not all partitions could be handed over in time: other nodes recover them from the log");
            registry.close();
            state.sessionLost(); // so that writers are sent away, and not back here
        }
        // The keeper's loop ends before the session does, so the keeper must not be told of later changes.
        state.tell(null);
    }

    private static boolean takesPartitions(ClusterState state, String me) {
        NodeInfo known = state.view().nodes().get(me);
        return state.isCurrent() && known != null && known.weight() > 0;
    }

    /** Waits until all partitions of this node are closed and released; false if time is up before that. */
    static boolean awaitHandedOver(ClusterState state, String me, long deadline) throws InterruptedException {
        return await(() -> !state.view().owners().containsValue(me), deadline);
    }

    /**
     * Returns false if the condition does not hold in time.
     *
     * @param deadline by {@link System#nanoTime}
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
}
