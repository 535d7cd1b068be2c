/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.QuorumDetector;
import io.headrace.persistence.bookkeeper.ZooKeeperSession;
import io.headrace.persistence.bookkeeper.ZooKeeperTokenIssuer;
import io.headrace.persistence.disk.DiskSpaceMonitor;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.rocksdb.RocksOptions;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.platform.AtomicFileWriter;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.settings.CompressionType;
import io.headrace.server.settings.Quorums;
import io.headrace.server.settings.Settings;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.claim.StorageClaim;
import io.headrace.tiering.compression.CompressionPolicy;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeFault;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the storage shared by all cluster nodes: the logs on the bookies, and long-term storage, which also holds the
 * checkpoints. Methods block, so use them only during startup.
 */
public final class ClusterStorage {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterStorage.class);

    private static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(60);

    /** The file in the data directory that holds the address of the storage that this node has verified last. */
    private static final String VERIFIED_STORAGE_FILE = "verified-tier2";

    /** Delay between attempts to write to the bookies. */
    private static final int BOOKIE_RETRY_MILLIS = 500;

    private final Settings settings;
    private final StartedComponents started;
    private final String zooKeeper;
    private final int sessionMillis;
    private final Optional<ProcessCertificate> certificate;
    private final URI tier;
    private @Nullable ZooKeeperSession session;

    /** Whether long-term storage was opened during an outage. */
    private boolean isLazy;

    /**
     * @param certificate authenticates this node to other cluster processes; empty if security is off
     * @throws StartException if no long-term storage is configured
     */
    public ClusterStorage(
            Settings settings,
            StartedComponents started,
            String zooKeeper,
            int sessionMillis,
            Optional<ProcessCertificate> certificate) {
        this.settings = settings;
        this.started = started;
        this.zooKeeper = zooKeeper;
        this.sessionMillis = sessionMillis;
        this.certificate = certificate;
        this.tier = requireAddress(settings);
    }

    /**
     * Returns the session of the logs, the storage tokens and the accounts, and opens it on first use. The registry needs its
     * own, because it abandons a session to give up its claims.
     */
    public ZooKeeperSession session() throws IOException {
        if (session == null) {
            session = started.add(
                    "ZooKeeper session", new ZooKeeperSession(zooKeeper, sessionMillis), ZooKeeperSession::close);
        }
        return session;
    }

    /**
     * Returns the address of long-term storage.
     *
     * @throws StartException if none is configured
     */
    public static URI requireAddress(Settings settings) {
        return LongTermStorage.configuredAddress(settings)
                .orElseThrow(() -> new StartException("a cluster node requires --" + Settings.TIER2.name()
                        + ", the long-term storage shared by all nodes"));
    }

    /**
     * Returns the ID of the cluster that has used long-term storage, without writing to it.
     *
     * @throws StartException if the storage cannot be read
     */
    public static Optional<String> readClusterId(Settings settings) {
        URI address = requireAddress(settings);
        try {
            return ClusterLabel.readId(address, StorageOptions.DEFAULTS);
        } catch (StorageException e) {
            throw new StartException("cannot read the long-term storage " + address + ": " + e.getMessage(), e);
        }
    }

    /**
     * Checks long-term storage without writing to it.
     *
     * @throws StartException if it belongs to another cluster, or cannot be read
     */
    public void verifyLabel(String cluster) {
        ClusterLabel.verify(cluster, readClusterId(settings));
    }

    /**
     * Returns whether this node may start without access to long-term storage, in order to serve its local checkpoints. That is
     * the case during an outage that all running nodes report, if the node has used the same address before. It is then in the same
     * position as those nodes. Without running nodes, only the storage could show that ZooKeeper's data is current.
     */
    public boolean mayResumeDuringOutage(Path data, ClusterView view) throws IOException {
        return !view.nodes().isEmpty()
                && view.nodes().values().stream().allMatch(node -> node.faults().contains(NodeFault.STORAGE.label()))
                && hasVerifiedStorage(data);
    }

    private boolean hasVerifiedStorage(Path data) throws IOException {
        Path file = data.resolve(VERIFIED_STORAGE_FILE);
        return Files.exists(file) && Arrays.equals(Files.readAllBytes(file), addressBytes());
    }

    private byte[] addressBytes() {
        return tier.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Opens the shared long-term storage. Startup fails with the wrong storage, such as an unmounted directory, because
     * the node would acquire partitions that it cannot open. It also fails if the storage belongs to another cluster,
     * is newer than the ZooKeeper data, or is an outdated copy.
     *
     * @param isResuming whether to skip these checks; see {@link #mayResumeDuringOutage}
     */
    public LongTermStorage openLongTermStorage(Path data, ClusterMetadata facts, boolean isResuming)
            throws IOException, InterruptedException {
        ZooKeeperTokenIssuer issuer = started.add(
                "storage tokens",
                new ZooKeeperTokenIssuer(session().share(), logOptions(), facts.id()),
                ZooKeeperTokenIssuer::close);
        LongTermStorage tier2 = started.add(
                "long-term storage",
                LongTermStorage.open(settings, data, Optional.empty(), isResuming, storage -> issuer),
                LongTermStorage::close);
        isLazy = isResuming;
        if (isResuming) {
            LOG.warn("Starting without long-term storage {}, which no running node can write to", tier);
            tier2.claim().resume();
            return tier2;
        }
        ClusterLabel label = tier2.clusterLabel();
        // Bind the cluster and the storage to each other only after verifying that neither is bound elsewhere.
        StorageClaim claim = tier2.claim();
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, (int) STARTUP_TIMEOUT.toMillis())) {
            label.verify(facts.id());
            claim.join(admin::verifyStorage, admin::hasNodes);
        } catch (StorageException e) {
            throw new StartException(
                    claim.conflict().orElse("cannot read the long-term storage " + tier + ": " + e.getMessage()), e);
        }
        tier2.identity(STARTUP_TIMEOUT);
        label.write(facts);
        if (!hasVerifiedStorage(data)) {
            AtomicFileWriter.write(data.resolve(VERIFIED_STORAGE_FILE), addressBytes());
        }
        return tier2;
    }

    /**
     * Connects to the log store. Waits for the bookies, which may start later than this node when the whole cluster
     * starts.
     */
    public BookKeeperLogStore connectLogs(Quorums quorums) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + STARTUP_TIMEOUT.toNanos();
        boolean logged = false;
        while (true) {
            try {
                return connectAndVerifyLogs(quorums);
            } catch (LogException e) {
                if (System.nanoTime() > deadline) {
                    throw new StartException(
                            "cannot write to the bookies (" + e.getMessage()
                                    + "): start them, or check the network; headrace doctor lists unreachable"
                                    + " bookies",
                            e);
                }
                if (!logged) {
                    LOG.info("Waiting for the bookies: {}", e.getMessage());
                    logged = true;
                }
            }
            TimeUnit.MILLISECONDS.sleep(BOOKIE_RETRY_MILLIS);
        }
    }

    /**
     * Connects and verifies that the bookies are writable. Otherwise a node that reaches only ZooKeeper would acquire
     * partitions that it cannot open.
     */
    private BookKeeperLogStore connectAndVerifyLogs(Quorums quorums) throws IOException, InterruptedException {
        BookKeeperLogStore logs = BookKeeperLogStore.connect(
                logOptions().withQuorums(quorums.ensemble(), quorums.write(), quorums.ack()),
                CompressionPolicy.fixed(settings.get(Settings.COMPRESSION) == CompressionType.ZSTD),
                session());
        try {
            logs.verifyWritable();
            logs.monitorBookies();
            settings.get(Settings.ZONE)
                    .of(ListenerConfig.of(settings).advertised())
                    .ifPresent(logs::preferZone);
            return logs;
        } catch (LogException | InterruptedException e) {
            logs.close();
            throw e;
        }
    }

    /** Returns the location of a cluster's checkpoints within its long-term storage. */
    public static URI checkpointAddress(URI longTermStorage) {
        return LongTermStorage.resolve(longTermStorage, "checkpoints");
    }

    /**
     * Returns the configured quorums, or else the cluster's. The first caller chooses and stores those, so that they
     * never fall with the number of running bookies.
     *
     * @param connection the address and certificate for ZooKeeper
     * @param plannedBookies the number of bookies to assume while fewer are running
     */
    public static Quorums resolveQuorums(
            Settings settings, ClusterAdmin admin, LogOptions connection, int plannedBookies)
            throws InterruptedException {
        // Read before the quorums, which another node of a new cluster stores before it creates a log.
        boolean hasLogs = admin.hasLogs();
        Optional<Quorums> known = settings.get(Settings.BOOKIES);
        if (known.isEmpty()) {
            known = admin.quorums().map(Quorums::parse);
        }
        if (known.isPresent()) {
            return known.get();
        }
        Quorums proposed = hasLogs
                ? QuorumDetector.find(connection)
                        .map(used -> new Quorums(used.ensembleSize(), used.writeQuorum(), used.ackQuorum()))
                        .orElseThrow(() -> new StartException("cannot find the quorums of the existing logs: set --"
                                + Settings.BOOKIES.name() + " to the value that the nodes have used"))
                : Quorums.forBookies(Math.max(plannedBookies, admin.bookies().size()));
        return Quorums.parse(admin.getOrCreateQuorums(proposed.toString()));
    }

    /** Like {@link #resolveQuorums(Settings, ClusterAdmin, LogOptions, int)}, for this node. */
    public Quorums resolveQuorums(ClusterAdmin admin, int plannedBookies) throws InterruptedException {
        return resolveQuorums(settings, admin, logOptions(), plannedBookies);
    }

    private LogOptions logOptions() {
        return LogOptions.of(zooKeeper)
                .withCertificate(certificate)
                // Losing this session is harmless, and a short timeout limits how long logs wait for an unresponsive
                // server.
                .withSessionTimeout(sessionMillis);
    }

    /** Returns a thread-safe supplier that tells which disks are nearly full: those of the log, or this node's, which holds the rows. */
    public Supplier<Optional<String>> watchSpace(Path data, BookKeeperLogStore logs) throws IOException {
        DiskSpaceMonitor disk = started.add(
                "disk monitor",
                DiskSpaceMonitor.start(Files.getFileStore(data), LocalJournal.RESERVE_BYTES),
                DiskSpaceMonitor::close);
        return () -> {
            if (logs.space().isLowOnSpace()) {
                return Optional.of("the bookies are nearly full");
            }
            return disk.isLow() ? Optional.of("the disk of its controller node is nearly full") : Optional.empty();
        };
    }

    /** Opens the checkpoint store in long-term storage, where a partition's next owner can read it. */
    public RocksCheckpointStore openCheckpoints(Path data, StorageClaim claim) throws IOException {
        URI address = checkpointAddress(tier);
        ChunkStorage chunks = started.add(
                "chunks",
                isLazy ? ChunkStorages.openLazily(address, StorageOptions.DEFAULTS) : ChunkStorages.open(address),
                ChunkStorage::close);
        return started.add(
                "rows",
                RocksCheckpointStore.withLocalCopies(
                        data.resolve("rows"), claim.guard(chunks), RocksOptions.forThisProcess()),
                RocksCheckpointStore::close);
    }
}
