/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.client.HeadraceClient;
import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.persistence.disk.DiskSpaceMonitor;
import io.headrace.persistence.disk.InodeReserve;
import io.headrace.persistence.rocksdb.CheckpointReplicator;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.rocksdb.RocksOptions;
import io.headrace.server.Await;
import io.headrace.server.FatalErrorHandler;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.health.HealthReporter;
import io.headrace.server.integrity.IntegrityRoutes;
import io.headrace.server.integrity.ScrubPositions;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.partition.PartitionMemory;
import io.headrace.server.partition.PartitionOpener;
import io.headrace.server.ports.AdvertisedAddresses;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.ports.PreboundPorts;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.rebuild.StandaloneRebuild;
import io.headrace.server.security.ServerSecurity;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.DataDirectory;
import io.headrace.server.storage.LocalClaims;
import io.headrace.server.storage.LocalJournal;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.server.storage.PartitionEraser;
import io.headrace.server.storage.ShutdownFlusher;
import io.headrace.server.storage.StorageCompactor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.retained.RetainedFileManager;
import io.headrace.verticles.control.ControlVerticle;
import io.headrace.verticles.control.EndpointDirectory;
import io.headrace.verticles.host.HostOptions;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.wire.WireNode;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A single-process server, including its storage. {@link #compose} wires the components. */
public final class StandaloneServer {
    private static final Logger LOG = LoggerFactory.getLogger(StandaloneServer.class);

    /** Recovery is normally fast, but on a busy disk each sync can take seconds. */
    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(5);

    private StandaloneServer() {}

    /**
     * Starts a server and blocks until it is ready.
     *
     * @throws StartException if startup fails; components that were already started are stopped
     */
    public static Server<ServerAddresses> start(Settings settings) {
        return start(settings, PreboundPorts.of(settings, Listeners.PORTS));
    }

    /** Like {@link #start(Settings)}, with {@link Listeners#PORTS} already bound. */
    public static Server<ServerAddresses> start(Settings settings, PreboundPorts ports) {
        return Server.start(
                started -> compose(settings, started.add("ports", ports, PreboundPorts::close), started),
                LongTermStorage.configuredAddress(settings).isPresent()
                        ? ShutdownFlusher.standaloneTimeout(settings)
                        : Duration.ZERO);
    }

    private static ServerAddresses compose(Settings settings, PreboundPorts ports, StartedComponents started)
            throws IOException, InterruptedException {
        ListenerConfig listenerConfig = ListenerConfig.of(settings);
        StandaloneRebuild.requireNotNeeded(settings);
        DataDirectory data = started.add(
                "data directory",
                DataDirectory.open(settings.get(Settings.DATA), PartitionCounts.NAME),
                DataDirectory::close);

        Instant startTime = Instant.now();
        PartitionCounts counts = PartitionCounts.readOrCreate(data.path(), settings);
        LocalJournal journal = openJournal(data.path(), counts, settings, started);
        Path rows = data.path().resolve("rows");
        ChunkStorage chunks =
                LocalClaims.openCheckpoints(data.path(), journal.logs().pacer(), started);
        Optional<String> lock = LocalClaims.lockIfStorageIsExternal(data, settings);
        LongTermStorage tier2 = started.add(
                "long-term storage",
                LongTermStorage.open(
                        settings,
                        data.path(),
                        Optional.of(journal),
                        false,
                        storage -> LocalClaims.longTermIssuer(chunks, storage, lock)),
                LongTermStorage::close);

        journal.reclaimOnLowSpace(() -> tier2.statuses().values().stream()
                .mapToLong(TierStatus::logBytes)
                .sum());
        DiskSpaceMonitor disk = journal.disk();
        Vertx vertx = started.add(
                "event loops",
                createVertx(settings, ports),
                v -> Await.stopped("shutdown", v.close(), ServerAssembly.SHUTDOWN_TIMEOUT));
        RocksCheckpointStore checkpoints = started.add(
                "rows",
                new RocksCheckpointStore(rows, chunks, RocksOptions.forThisProcess()),
                RocksCheckpointStore::close);
        checkpoints.setLocal(LongTermStorage.configuredAddress(settings)
                .map(address -> started.add(
                        "checkpoint copies", tier2.createReplicator(chunks, counts), CheckpointReplicator::close)));

        Vertx gatewayVertx = Listeners.createGatewayVertx(settings, started, ports);
        PartitionHost host = ServerAssembly.startHost(
                settings,
                started,
                vertx,
                HostOptions.DEFAULT,
                name -> FatalErrorHandler.haltForRestart("another process has taken over " + name));
        checkpoints
                .replicator()
                .ifPresent(replicator -> started.add(
                        "final flush",
                        replicator,
                        new ShutdownFlusher(host, tier2, ShutdownFlusher.standaloneTimeout(settings))
                                ::flushAndCheckpoint));
        PartitionRouter<SegmentCommand, SegmentReply> segments =
                PartitionRouter.ofSegments(PartitionRouter.evenTable(counts.segmentsPartitions()));
        PartitionRouter<StreamCommand, StreamReply> streams =
                PartitionRouter.ofScopes(PartitionRouter.evenTable(counts.streamsPartitions()));
        PartitionOpener opener = new PartitionOpener(
                host,
                journal.logs(),
                checkpoints,
                PartitionMemory.options(settings, true),
                settings.timing().clock());
        NodePartitions partitions = new NodePartitions(settings, opener, tier2, segments, streams, journal::shortage);
        partitions.segmentsNames().forEach(partitions::open);
        partitions.streamsNames().forEach(partitions::open);

        // Set up the remaining components while the partitions recover.
        ServerSecurity security = started.add(
                "access control", ServerSecurity.of(settings, listenerConfig, data.path()), ServerSecurity::close);
        Listeners listeners = new Listeners(settings, listenerConfig, started, ports, security, gatewayVertx);
        ServerAssembly server = new ServerAssembly(
                settings,
                started,
                security,
                listeners,
                new ServerAssembly.Core(vertx, host, segments, streams, journal.logs()::stats, checkpoints, tier2),
                Optional.of(journal),
                Optional.empty());
        WireNode node = server.wire();
        disk.setListener(lowOnSpace -> onDiskSpaceChanged(node, lowOnSpace, disk));
        vertx.setPeriodic(
                ServerAssembly.BACKPRESSURE_CHECK_MILLIS,
                id -> node.setWritesPaused(
                        tier2.shouldPauseWriters(() -> journal.shortage().isPresent())));
        int storePort = server.startStore();
        AdvertisedAddresses advertised = new AdvertisedAddresses(listenerConfig);
        Endpoint store = advertised.store(storePort);
        EndpointDirectory directory = EndpointDirectory.of(
                listenerConfig.of(Settings.ADVERTISED_CONTROLLER, settings.get(Settings.CONTROLLER_PORT)), store);
        ControlVerticle control = server.startController(directory);
        int controllerPort = control.port();
        HealthReporter health = server.health();
        control.setProblemSource(health::reportedProblems);
        IntegrityRoutes integrity =
                server.startVerification(ScrubPositions.inDirectory(data.path()), "local", partition -> "local");
        HeadraceClient client = listeners.createInternalClient(
                listenerConfig.localControllerUri(controllerPort, security.advertisesTls()), List::of);
        server.superviseReaderGroups(client);
        StorageCompactor compactor = started.add(
                "compactor",
                new StorageCompactor(
                        startTime,
                        data.path(),
                        journal,
                        tier2,
                        new PartitionEraser(segments, streams, checkpoints),
                        health::problems),
                StorageCompactor::close);
        int httpPort = server.startHttp(server.gatewayRoutes(
                client,
                integrity,
                health::reportedProblems,
                router -> IntegrityRoutes.mountCompaction(router, compactor)));

        opener.awaitServing(RECOVERY_TIMEOUT);
        tier2.awaitIdentity();
        tier2.retainedFiles().ifPresent(RetainedFileManager::start);
        ports.startAccepting();
        health.markStarted();
        LOG.info("Server started with data directory {}", data.path());
        ServerAddresses addresses =
                server.addresses(advertised.controller(controllerPort), store, advertised.http(httpPort));
        advertised.check(vertx);
        return addresses;
    }

    private static LocalJournal openJournal(
            Path data, PartitionCounts counts, Settings settings, StartedComponents started) throws IOException {
        InodeReserve inodes = started.add(
                "inodes",
                LocalJournal.reserveInodes(data, counts.segmentsPartitions() + counts.streamsPartitions()),
                InodeReserve::close);
        Server.loadCompression(data);
        return started.add("journal", LocalJournal.open(data, settings, inodes), LocalJournal::close);
    }

    private static void onDiskSpaceChanged(WireNode node, boolean lowOnSpace, DiskSpaceMonitor disk) {
        if (lowOnSpace) {
            node.setWritesPaused(true);
            LOG.warn(
                    "Only {} MiB of disk space left; pausing writers until {} MiB are free",
                    disk.freeBytes() >> 20,
                    disk.resumeBytes() >> 20);
        } else {
            LOG.info("Resuming writers; {} MiB of disk space are free", disk.freeBytes() >> 20);
        }
    }

    private static Vertx createVertx(Settings settings, PreboundPorts ports) {
        Vertx vertx = ports.createVertx(Server.vertxOptions(settings));
        vertx.exceptionHandler(cause -> FatalErrorHandler.handle("an event loop", cause));
        return vertx;
    }
}
