/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.client.HeadraceClient;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.persistence.disk.DiskSpace;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.rocksdb.RocksOptions;
import io.headrace.server.Await;
import io.headrace.server.FatalErrors;
import io.headrace.server.Preload;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.Started;
import io.headrace.server.debug.DoctorRoute;
import io.headrace.server.integrity.CheckpointChecks;
import io.headrace.server.integrity.ChunkChecks;
import io.headrace.server.integrity.IntegrityRoutes;
import io.headrace.server.integrity.Scrubber;
import io.headrace.server.ports.Addresses;
import io.headrace.server.ports.Exposure;
import io.headrace.server.ports.OpenPorts;
import io.headrace.server.ports.OwnAddresses;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.DataDirectory;
import io.headrace.server.storage.LocalClaims;
import io.headrace.server.storage.LocalJournal;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.tiering.ChunkStorage;
import io.headrace.verticles.control.ControlVerticle;
import io.headrace.verticles.control.Directory;
import io.headrace.verticles.host.HostOptions;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.host.Partitions;
import io.headrace.verticles.net.Endpoint;
import io.headrace.verticles.wire.WireNode;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A single-process server, including its storage. {@link #compose} wires the components. */
public final class Standalone {
    private static final Logger LOG = LoggerFactory.getLogger(Standalone.class);

    private static final Duration LOOPS_LIMIT = Duration.ofSeconds(60);

    /** Recovery is normally fast, but on a busy disk each sync can take seconds. */
    private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(5);

    private static final Duration END_LIMIT = Duration.ofSeconds(4);

    /** Interval for checking whether writers must be paused. */
    private static final int HOLD_MILLIS = 50;

    private Standalone() {}

    /**
     * Starts a server and blocks until it is ready.
     *
     * @throws StartException if startup fails; components that were already started are stopped
     */
    public static Server<Addresses> start(Settings settings) {
        return start(settings, OpenPorts.of(settings, Faces.PORTS));
    }

    /** Like {@link #start(Settings)}, with {@link Faces#PORTS} already bound. */
    public static Server<Addresses> start(Settings settings, OpenPorts ports) {
        return Server.start(started -> compose(settings, started.add("ports", ports, OpenPorts::close), started));
    }

    private static Addresses compose(Settings settings, OpenPorts ports, Started started)
            throws IOException, InterruptedException {
        Exposure exposure = Exposure.of(settings);
        DataDirectory data = started.add(
                "data directory",
                DataDirectory.open(settings.get(Settings.DATA), PartitionCounts.NAME),
                DataDirectory::close);
        PartitionCounts counts = PartitionCounts.readOrCreate(data.path(), settings);
        LocalJournal journal = started.add("journal", LocalJournal.open(data.path(), settings), LocalJournal::close);
        Path rows = data.path().resolve("rows");
        Preload preload = started.add("preload", preload(rows), Preload::await);
        ChunkStorage chunks = LocalClaims.openCheckpoints(data.path(), started);
        LongTermStorage tier2 = started.add(
                "long-term storage",
                LongTermStorage.open(
                        settings,
                        data.path(),
                        counts.segmentsPartitions(),
                        PartitionMemory.blocks(settings),
                        Optional.of(journal),
                        storage -> LocalClaims.longTermIssuer(chunks, storage)),
                LongTermStorage::close);

        journal.yieldSpace(() -> tier2.statuses().values().stream()
                .mapToLong(TierStatus::logBytes)
                .sum());
        DiskSpace disk = journal.disk();
        Vertx vertx = started.add("event loops", vertx(ports), v -> Await.result("shutdown", v.close(), END_LIMIT));
        preload.await();
        RocksCheckpointStore checkpoints = started.add(
                "rows", new RocksCheckpointStore(rows, chunks, RocksOptions.DEFAULT), RocksCheckpointStore::close);

        PartitionHost host =
                started.add("partitions", host(vertx), h -> Await.result("shutdown", h.close(), END_LIMIT));
        Partitions<SegmentCommand, SegmentReply> segments =
                Partitions.ofSegments(Partitions.evenTable(counts.segmentsPartitions()));
        Partitions<StreamCommand, StreamReply> streams =
                Partitions.ofScopes(Partitions.evenTable(counts.streamsPartitions()));
        PartitionOpener opener =
                new PartitionOpener(host, journal.logs(), checkpoints, PartitionMemory.options(settings, counts, true));
        NodePartitions partitions = new NodePartitions(settings, opener, tier2, segments, streams);
        partitions.segmentsNames().forEach(partitions::open);
        partitions.streamsNames().forEach(partitions::open);

        // Set up the remaining components while the partitions recover.
        ServerSecurity security = started.add(
                "access control", ServerSecurity.of(settings, exposure, data.path()), ServerSecurity::close);
        Faces faces = new Faces(settings, exposure, started, ports, security);
        WireNode node = faces.node(segments);
        disk.listen(isShort -> diskChanged(node, isShort, disk));
        vertx.setPeriodic(HOLD_MILLIS, id -> node.holdAppends(tier2.holdsWriters(disk::isShort)));
        int storePort = faces.store(vertx, node, Server.EVENT_LOOPS);
        OwnAddresses own = new OwnAddresses(exposure);
        Endpoint store = own.store(storePort);
        Directory directory = Directory.of(
                exposure.of(Settings.ADVERTISED_CONTROLLER, settings.get(Settings.CONTROLLER_PORT)), store);
        ControlVerticle control = faces.controller(vertx, streams, directory);
        int controllerPort = control.port();
        Health health = new Health(host, node.counters(), Optional.of(journal), tier2, Optional.empty());
        NodeMetrics metrics = new NodeMetrics();
        health.watch(checkpoints);
        control.reportProblems(health::reportedProblems);
        metrics.health(health);
        metrics.partitions(host);
        metrics.logs(journal.logs()::numbers);
        metrics.disk(disk);
        metrics.store(node.counters());
        metrics.controller(control.counters(), control.mirrored());
        metrics.storage(tier2);
        ChunkChecks chunkChecks = new ChunkChecks(segments, partitions.segmentsNames());
        Scrubber scrubber =
                started.add("scrubber", Scrubber.start(settings, host, chunkChecks, checkpoints), Scrubber::close);
        metrics.metrics().add(scrubber::addTo);
        IntegrityRoutes integrity = new IntegrityRoutes(
                chunkChecks,
                CheckpointChecks.start(vertx, checkpoints, "local", partition -> "local"),
                partitions.streamsNames());
        HeadraceClient client =
                faces.client(exposure.self(controllerPort, security.tls().isOn()));
        faces.measureGroups(streams, client, metrics.metrics());
        Faces.Routes gateway = faces.gateway(vertx, client, streams);
        int httpPort = faces.http(vertx, health::report, metrics.metrics(), (router, login) -> {
            gateway.mount(router, login);
            integrity.mount(router);
            DoctorRoute.mount(router, vertx, settings, health::reportedProblems);
        });
        opener.awaitServing(RECOVERY_LIMIT);
        tier2.awaitKnown();
        ports.letIn();
        health.opened();
        LOG.info("Server started with data directory {}", data.path());
        Addresses addresses = new Addresses(
                (security.tls().isOn() ? "tls://" : "") + own.controller(controllerPort),
                store.toString(),
                own.http(httpPort).toString(),
                security.ready());
        own.check(vertx);
        return addresses;
    }

    /** Preloads RocksDB and the controller classes while this thread initializes Netty and Vert.x. */
    private static Preload preload(Path rows) {
        return Preload.begin(() -> {
            RocksCheckpointStore.loadLibrary(rows);
            ControlVerticle.preload();
        });
    }

    private static void diskChanged(WireNode node, boolean isShort, DiskSpace disk) {
        if (isShort) {
            node.holdAppends(true);
            LOG.warn(
                    "Only {} MiB of disk space left; pausing writers until {} MiB are free",
                    disk.freeBytes() >> 20,
                    disk.enoughBytes() >> 20);
        } else {
            LOG.info("Resuming writers; {} MiB of disk space are free", disk.freeBytes() >> 20);
        }
    }

    private static Vertx vertx(OpenPorts ports) {
        Vertx vertx = ports.vertx(Server.vertxOptions());
        vertx.exceptionHandler(cause -> FatalErrors.handle("an event loop", cause));
        return vertx;
    }

    private static PartitionHost host(Vertx vertx) throws InterruptedException {
        return Await.result(
                "starting event loops",
                PartitionHost.start(
                        vertx,
                        Server.EVENT_LOOPS,
                        HostOptions.DEFAULT,
                        (name, cause) -> FatalErrors.endNow("another process has taken over " + name)),
                LOOPS_LIMIT);
    }
}
