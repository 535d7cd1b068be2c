/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogAppendStats;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.headrace.persistence.bookkeeper.patch.AddressLookupDriver;
import io.headrace.persistence.bookkeeper.patch.BookieConnectionHooks;
import io.headrace.platform.DaemonThreads;
import io.headrace.platform.TcpKeepAlive;
import io.headrace.tiering.compression.CompressionPolicy;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the partition logs of a cluster, using one shared BookKeeper client and ZooKeeper session. Thread-safe.
 * Connecting and closing block and should be done on the main thread.
 *
 * <p>The client's built-in limits are disabled: it would throttle to 5,000 appends per second, and its backpressure
 * would block the calling event loop. Instead, each log limits its own in-flight bytes.
 */
public final class BookKeeperLogStore implements LogStore, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BookKeeperLogStore.class);
    private static final Pattern PARTITION = Pattern.compile("[A-Za-z0-9-]+");
    private static final long WATCHDOG_MILLIS = 500;

    /** How long {@link #close} waits for ledgers to close. The next owner recovers any that remain open. */
    private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

    /**
     * Timeout after which an unreachable bookie, such as one on a replaced machine, is swapped for another. The append
     * timeout applies only to established connections. The value allows for one TCP retransmission.
     */
    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    private final LogOptions options;
    private final ZooKeeperSession session;
    private final BookKeeper client;
    private final ScheduledExecutorService background;
    private final LogDescriptorStore nodes;
    private final LedgerClient ledgers;
    private final BookKeeperMetadata metadata;
    private final BookieMonitor monitor;
    private final BookieSpaceMonitor space;
    private final BookieProber prober;
    private final LeaseRenewer leases;
    private final CompressionPolicy compression;
    private final Set<BookKeeperPartitionLog> openLogs = ConcurrentHashMap.newKeySet();

    /** Tracks pending ledger closes: one party per closing ledger, plus one for the store. */
    private final Phaser pendingCloses = new Phaser(1);

    private BookKeeperLogStore(
            LogOptions options,
            CompressionPolicy compression,
            ZooKeeperSession session,
            BookKeeper client,
            ScheduledExecutorService background) {
        this.compression = compression;
        this.options = options;
        this.session = session;
        this.client = client;
        this.background = background;
        this.nodes = new LogDescriptorStore(session, background, options.metadataMillis());
        this.ledgers = new LedgerClient(client, options, background);
        this.metadata = new BookKeeperMetadata(client);
        this.monitor = new BookieMonitor(metadata);
        this.space = new BookieSpaceMonitor(client, options.ensembleSize());
        this.prober = new BookieProber(client, options.ensembleSize());
        this.leases = new LeaseRenewer(session, options.sessionMillis());
        var unused =
                background.scheduleWithFixedDelay(this::tick, WATCHDOG_MILLIS, WATCHDOG_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Connects to ZooKeeper and BookKeeper, blocking until connected.
     *
     * @throws LogException UNAVAILABLE if the connection attempt times out
     */
    public static BookKeeperLogStore connect(LogOptions options) throws InterruptedException {
        return connect(options, () -> BookKeeperClientFactory.connect(configuration(options), options.zooKeeper()));
    }

    /** Like {@link #connect(LogOptions)}, but shares a session, and compresses entries only as the policy permits. */
    public static BookKeeperLogStore connect(LogOptions options, CompressionPolicy compression, ZooKeeperSession shared)
            throws InterruptedException {
        return connect(
                options,
                compression,
                shared,
                () -> BookKeeperClientFactory.connect(configuration(options), options.zooKeeper()));
    }

    /** Creates the BookKeeper client. The store is responsible for closing it. */
    interface ClientFactory {
        BookKeeper connect() throws IOException, InterruptedException, BKException, KeeperException;
    }

    static BookKeeperLogStore connect(LogOptions options, ClientFactory clientFactory) throws InterruptedException {
        return connect(options, CompressionPolicy.fixed(true), null, clientFactory);
    }

    private static BookKeeperLogStore connect(
            LogOptions options,
            CompressionPolicy compression,
            @Nullable ZooKeeperSession shared,
            ClientFactory clientFactory)
            throws InterruptedException {
        ScheduledExecutorService background =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("log-background"));
        BookKeeper client = null;
        ZooKeeperSession session = null;
        boolean connected = false;
        try {
            client = clientFactory.connect();
            session = shared != null
                    ? shared.share()
                    : new ZooKeeperSession(options.zooKeeper(), options.sessionMillis());
            createRoot(session, options.metadataMillis());
            BookiePlacementPolicy.of(client).setZones(BookieRackMapping.readZones(new BookKeeperMetadata(client)));
            connected = true;
            return new BookKeeperLogStore(options, compression, session, client, background);
        } catch (IOException | BKException | KeeperException e) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "cannot connect to ZooKeeper and BookKeeper at " + options.zooKeeper() + ": " + e.getMessage(),
                    e);
        } finally {
            if (!connected) {
                background.shutdownNow();
                disconnect(client, session);
            }
        }
    }

    @Override
    public void open(String partition, Loop loop, BooleanSupplier stillNeeded, Callback<PartitionLog> opened) {
        if (!PARTITION.matcher(partition).matches()) {
            throw new IllegalArgumentException(
                    "partition name must consist of letters, digits and '-', got \"" + partition + "\"");
        }
        new BookKeeperLogOpener(
                        new LogContext(
                                partition,
                                loop,
                                options,
                                compression,
                                nodes,
                                ledgers,
                                space,
                                prober,
                                leases,
                                openLogs,
                                pendingCloses),
                        stillNeeded,
                        opened)
                .start();
    }

    /**
     * Verifies that enough bookies are reachable and writable by writing an entry to a temporary ledger. May block for
     * several seconds if bookies are unresponsive.
     *
     * @throws LogException if the write fails
     */
    public void verifyWritable() throws InterruptedException {
        ledgers.verifyWritable();
    }

    /**
     * Starts updating the zones, {@link #replication}, {@link #space} and {@link #prober}. Must be called before a log is
     * opened.
     */
    public void monitorBookies() {
        prober.start();
        monitor.start();
        space.start(background);
    }

    /**
     * Sets a task that runs whenever a log that has failed to open may succeed, because a bookie has returned or has been declared
     * lost. It runs on any thread, and must not block.
     */
    public void setRecoveryListener(Runnable listener) {
        prober.setRecoveryListener(listener);
        monitor.setRecoveryListener(listener);
    }

    /**
     * Places one replica of each new ledger in a zone while that has a healthy bookie, and reads from it first.
     *
     * @param zone this process's {@code zone} or {@code region/zone}
     */
    public void preferZone(String zone) {
        placement().setLocalZone(zone);
    }

    /** Returns the scrubber's progress, which all nodes share. */
    public SharedScrubPositions scrubPositions() {
        return new SharedScrubPositions(metadata);
    }

    /** Returns the latest replication report for all partitions, or empty if none is available yet. */
    public Optional<ReplicationReport> replication() {
        return monitor.report();
    }

    /** Returns the monitor for free disk space on the bookies. */
    public BookieSpaceMonitor space() {
        return space;
    }

    /** Returns the source of each bookie's latency and state. */
    public BookieProber prober() {
        return prober;
    }

    /** Returns the policy, which counts the bytes of all appended frames once, regardless of the number of replicas. */
    public CompressionPolicy compression() {
        return compression;
    }

    /** Returns the append statistics for each open log. */
    public List<LogAppendStats> stats() {
        return openLogs.stream().map(BookKeeperPartitionLog::stats).toList();
    }

    private void tick() {
        leases.renewIfDue();
        for (BookKeeperPartitionLog log : openLogs) {
            try {
                log.tick();
            } catch (RejectedExecutionException e) {
                // An exception would cancel the timer for all logs.
                LOG.debug("Event loop of an open log has been shut down", e);
            }
        }
    }

    /** Returns the ZooKeeper session used for log descriptors. */
    ZooKeeperSession session() {
        return session;
    }

    BookiePlacementPolicy placement() {
        return BookiePlacementPolicy.of(client);
    }

    LogDescriptorStore nodes() {
        return nodes;
    }

    LedgerClient ledgers() {
        return ledgers;
    }

    /** Disconnects from BookKeeper and ZooKeeper. Any logs that are still open will fail. */
    @Override
    public void close() {
        prober.close();
        monitor.close();
        background.shutdownNow();
        try {
            pendingCloses.awaitAdvanceInterruptibly(
                    pendingCloses.arrive(), CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.debug("Timed out waiting for ledgers to close", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        disconnect(client, session);
    }

    private static void disconnect(@Nullable BookKeeper client, @Nullable ZooKeeperSession session) {
        try {
            if (client != null) {
                client.close();
            }
        } catch (BKException e) {
            LOG.warn("Failed to close the BookKeeper client", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (session != null) {
            session.close();
        }
    }

    /** Returns the configuration for all BookKeeper clients of a cluster. */
    public static ClientConfiguration configuration(LogOptions options) {
        AddressLookupDriver.register();
        ClientConfiguration conf = new ClientConfiguration();
        conf.setMetadataServiceUri("zk+hierarchical://" + options.zooKeeper().replace(',', ';') + "/ledgers");
        conf.setZkTimeout(options.sessionMillis());
        conf.setThrottleValue(0);
        conf.setWaitTimeoutOnBackpressureMillis(-1);
        // Leaves most of the CPUs to the event loops of the partitions.
        int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 4);
        conf.setNumIOThreads(threads);
        conf.setNumWorkerThreads(threads);
        conf.setAddEntryTimeout((int) Math.max(1, TimeUnit.MILLISECONDS.toSeconds(options.appendMillis()) / 3));
        conf.setReadEntryTimeout(10);
        conf.setClientConnectTimeoutMillis(CONNECT_TIMEOUT_MILLIS);
        // A request timeout leaves the connection open. These options, which need epoll, cover clients without a
        // BookieProber.
        conf.setTcpUserTimeoutMillis((int) options.appendMillis());
        conf.setTcpKeepIdle(TcpKeepAlive.IDLE_SECONDS);
        conf.setTcpKeepIntvl(TcpKeepAlive.INTERVAL_SECONDS);
        BookieConnectionHooks.install(conf);
        conf.setEnsemblePlacementPolicy(BookiePlacementPolicy.class);
        // Otherwise many reads would try a lost or slow bookie first.
        conf.setReorderReadSequenceEnabled(true);
        options.certificate().ifPresent(certificate -> certificate.applyTo(conf));
        // With delayed ensemble changes, entries acknowledged before the change is recorded could be lost.
        conf.setDelayEnsembleChange(false);
        conf.setBatchReadEnabled(false);
        conf.setEnableDigestTypeAutodetection(false);
        return conf;
    }

    private static void createRoot(ZooKeeperSession session, long millis) throws KeeperException, InterruptedException {
        long start = System.nanoTime();
        String path = "";
        for (String name : LogDescriptorStore.ROOT.substring(1).split("/", -1)) {
            path += "/" + name;
            while (!tryCreate(session.client(), path)) {
                if (System.nanoTime() - start > TimeUnit.MILLISECONDS.toNanos(millis)) {
                    throw KeeperException.create(KeeperException.Code.CONNECTIONLOSS, path);
                }
                TimeUnit.MILLISECONDS.sleep(50);
            }
        }
    }

    private static boolean tryCreate(ZooKeeper client, String path) throws KeeperException, InterruptedException {
        try {
            client.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            return true;
        } catch (KeeperException.NodeExistsException e) {
            return true;
        } catch (KeeperException.ConnectionLossException | KeeperException.SessionExpiredException e) {
            return false;
        }
    }
}
