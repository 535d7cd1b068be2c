/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.rebuild;

import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.LogReplacer;
import io.headrace.persistence.bookkeeper.ZooKeeperTokenIssuer;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.membership.ClusterMembership;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.Quorums;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.ClusterLabel;
import io.headrace.server.storage.ClusterStorage;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.claim.ClaimToken;
import io.headrace.tiering.claim.GuardedStorage;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Rebuilds partitions of a cluster, with new logs in BookKeeper. */
public final class ClusterRebuild extends Rebuild {
    private static final int CONNECT_MILLIS = 30_000;

    /**
     * Creates a rebuild.
     *
     * @param partitions the partitions to rebuild; empty for the whole cluster
     * @param apply false for a preview, which opens long-term storage read-only
     */
    public ClusterRebuild(Settings settings, Set<String> partitions, boolean apply, PrintStream out) {
        super(settings, partitions, apply, out);
    }

    @Override
    String processes() {
        return "the nodes";
    }

    @Override
    Source openSource(URI address) {
        String id = ClusterLabel.readId(address, StorageOptions.DEFAULTS)
                .orElseThrow(() -> CommandException.failed(address + " contains no cluster data: "
                        + (StorageInspector.contents(address) == StorageInspector.Contents.STANDALONE
                                ? "it belongs to a standalone server, so use headrace rebuild"
                                : "mount it, or correct --tier2")));
        ChunkStorage storage = open(address);
        ChunkStorage checkpoints = open(ClusterStorage.checkpointAddress(address));
        ClusterMetadata facts = new ClusterLabel(GuardedStorage.readOnly(storage))
                .layout()
                .orElseGet(() -> layoutFromSettings(id, checkpoints));
        List<String> all = NodePartitions.names(facts);
        if (!all.containsAll(partitions)) {
            throw CommandException.badUsage(
                    "unknown partition in " + partitions + ": the cluster has " + String.join(", ", all));
        }
        out.println("cluster " + id);
        return new Source(facts, storage, checkpoints, "");
    }

    @Override
    Target openTarget(Source source) throws IOException, InterruptedException {
        ClusterMetadata facts = source.layout();
        String id = facts.id();
        ChunkStorage storage = source.storage();
        String zooKeeper = settings.zooKeeper()
                .orElseThrow(() ->
                        CommandException.badUsage("--members or --zookeeper is required with --apply or --partition"));
        LogOptions connection = LogOptions.of(zooKeeper).withCertificate(ClusterSecurity.of(settings));
        ClusterAdmin admin =
                started.add("ZooKeeper", ClusterAdmin.connect(zooKeeper, CONNECT_MILLIS), ClusterAdmin::close);
        admin.verifyBaseline();
        requireStoppedNodes(admin);
        if (admin.bookies().isEmpty()) {
            throw CommandException.failed(
                    "no bookie is registered in ZooKeeper at " + zooKeeper + ": start the bookies first");
        }
        Quorums quorums = ClusterStorage.resolveQuorums(settings, admin, connection, 0);
        LogOptions options = connection.withQuorums(quorums.ensemble(), quorums.write(), quorums.ack());
        BookKeeperLogStore logs = started.add("logs", BookKeeperLogStore.connect(options), BookKeeperLogStore::close);
        LogReplacer replacer = new LogReplacer(logs);
        ZooKeeperTokenIssuer issuer =
                started.add("storage tokens", new ZooKeeperTokenIssuer(options, id), ZooKeeperTokenIssuer::close);
        Optional<ClaimToken> newest = newestToken(storage, id);
        if (partitions.isEmpty()) {
            requireNoLogs(replacer, NodePartitions.names(facts));
            requireUnusedStorage(storage, id);
            issuer.takeOver(newest.map(ClaimToken::generation).orElse(0L));
        } else if (!admin.metadata().equals(Optional.of(facts))
                || !newest.map(issuer::hasIssued).orElse(true)) {
            throw CommandException.failed("ZooKeeper at " + zooKeeper
                    + " does not have this cluster's current metadata: correct --zookeeper, or omit"
                    + " --partition to rebuild the whole cluster");
        }
        return new Target(issuer, logs, (plan, checkpoints) -> {
            requireStoppedNodes(admin);
            admin.getOrCreateQuorums(quorums.toString());
            plan.commit(replacer::replace);
            // Must be last: nodes cannot start on a partially rebuilt cluster while its ID is missing from ZooKeeper.
            admin.replaceMetadata(facts);
        });
    }

    private ChunkStorage open(URI address) {
        return started.add("long-term storage", ChunkStorages.open(address), ChunkStorage::close);
    }

    private ClusterMetadata layoutFromSettings(String id, ChunkStorage checkpoints) {
        if (settings.get(Settings.SEGMENTS_PARTITIONS).isEmpty()
                || settings.get(Settings.STREAMS_PARTITIONS).isEmpty()) {
            throw CommandException.failed("the file cluster-layout in long-term storage is missing or corrupt:"
                    + " pass the cluster's --segments-partitions and --streams-partitions");
        }
        ClusterMetadata facts = ClusterMembership.layout(id, settings);
        Set<String> stored = RocksCheckpointStore.storedPartitions(GuardedStorage.readOnly(checkpoints), "");
        if (!stored.equals(Set.copyOf(NodePartitions.names(facts)))) {
            throw CommandException.failed("the storage has checkpoints for " + stored
                    + ": correct --segments-partitions and --streams-partitions");
        }
        return facts;
    }

    private static Optional<ClaimToken> newestToken(ChunkStorage storage, String id) {
        return ClaimToken.list(new SyncChunkClient(storage), id).stream().max(Comparator.naturalOrder());
    }

    /** Watches for claim renewals, the only way to detect nodes that use another ZooKeeper ensemble. */
    private void requireUnusedStorage(ChunkStorage storage, String id) throws InterruptedException {
        out.printf("checking for %d s that no node uses the storage%n", StorageInspector.WATCH_SECONDS);
        if (StorageInspector.isInUse(storage, id::equals)) {
            throw CommandException.failed(
                    "running nodes use this storage with another ZooKeeper: correct --tier2 or --zookeeper, or stop those nodes");
        }
    }

    private static void requireStoppedNodes(ClusterAdmin admin) throws InterruptedException {
        Set<String> running = new TreeSet<>(admin.view().nodes().keySet());
        if (!running.isEmpty()) {
            throw CommandException.failed("nodes are running (" + String.join(", ", running)
                    + "): restart all machines with --roles zookeeper,bookie first");
        }
    }

    private static void requireNoLogs(LogReplacer replacer, List<String> partitions) throws InterruptedException {
        for (String partition : partitions) {
            if (replacer.hasLedgers(partition)) {
                throw CommandException.failed("ZooKeeper still has a log for " + partition
                        + ": specify the lost partitions with --partition, or start ZooKeeper and the bookies"
                        + " with empty directories to rebuild the whole cluster");
            }
        }
    }
}
