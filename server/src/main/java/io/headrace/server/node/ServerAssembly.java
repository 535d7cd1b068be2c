/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.client.HeadraceClient;
import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.log.LogAppendStats;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.server.Await;
import io.headrace.server.Server;
import io.headrace.server.StartedComponents;
import io.headrace.server.debug.DoctorRoute;
import io.headrace.server.health.ClusterMonitor;
import io.headrace.server.health.HealthReporter;
import io.headrace.server.integrity.CheckpointVerificationService;
import io.headrace.server.integrity.ChunkVerificationClient;
import io.headrace.server.integrity.EventVerifier;
import io.headrace.server.integrity.IntegrityRoutes;
import io.headrace.server.integrity.ScrubPositions;
import io.headrace.server.integrity.Scrubber;
import io.headrace.server.monitor.NodeMetrics;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.security.ServerSecurity;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.LocalJournal;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.control.ControlVerticle;
import io.headrace.verticles.control.EndpointDirectory;
import io.headrace.verticles.host.HostOptions;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.wire.WireNode;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Wires the components that every server runs on top of its partitions: the segment store, the controller, health,
 * metrics, verification and the HTTP routes. The caller supplies the storage, and decides which listeners to start.
 * Confined to the starting thread.
 */
final class ServerAssembly {
    static final Duration STARTUP_TIMEOUT = Duration.ofSeconds(60);
    static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(4);

    /** Interval for checking whether writers must be paused. */
    static final int BACKPRESSURE_CHECK_MILLIS = 50;

    /** The partitions of a server, with their event loops and storage. */
    record Core(
            Vertx vertx,
            PartitionHost host,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            PartitionRouter<StreamCommand, StreamReply> streams,
            Supplier<List<LogAppendStats>> logStats,
            RocksCheckpointStore checkpoints,
            LongTermStorage tier2) {}

    private final Settings settings;
    private final StartedComponents started;
    private final ServerSecurity security;
    private final Listeners listeners;
    private final Core core;
    private final WireNode wire;
    private final HealthReporter health;
    private final NodeMetrics metrics = new NodeMetrics();

    /**
     * @param journal empty on a cluster node
     * @param cluster empty on a standalone server
     */
    ServerAssembly(
            Settings settings,
            StartedComponents started,
            ServerSecurity security,
            Listeners listeners,
            Core core,
            Optional<LocalJournal> journal,
            Optional<ClusterMonitor> cluster) {
        this.settings = settings;
        this.started = started;
        this.security = security;
        this.listeners = listeners;
        this.core = core;
        this.wire = listeners.createWireNode(core.segments, core.streams);
        this.health = new HealthReporter(core.host, wire.counters(), journal, core.tier2, cluster);
        health.watch(core.checkpoints);
        health.addSource(security.certificates()::problems);
        metrics.metrics().add(security.certificates()::addTo);
        metrics.addHealth(health);
        metrics.addPartitions(core.host);
        metrics.addLogs(core.logStats);
        metrics.addStore(wire.counters());
        metrics.addStorage(core.tier2);
        journal.map(LocalJournal::disk).ifPresent(metrics::addDisk);
        cluster.ifPresent(metrics::addCluster);
    }

    /** Starts a host without partitions. The callback receives the name of each partition that another owner takes over. */
    static PartitionHost startHost(
            Settings settings, StartedComponents started, Vertx vertx, HostOptions options, Consumer<String> onFenced)
            throws InterruptedException {
        return started.add(
                "partitions",
                Await.result(
                        "starting event loops",
                        PartitionHost.start(
                                vertx, Server.eventLoops(settings), options, (name, cause) -> onFenced.accept(name)),
                        STARTUP_TIMEOUT),
                host -> Await.stopped("shutdown", host.close(), SHUTDOWN_TIMEOUT));
    }

    WireNode wire() {
        return wire;
    }

    HealthReporter health() {
        return health;
    }

    NodeMetrics metrics() {
        return metrics;
    }

    /** Starts the segment store listener and returns the bound port. */
    int startStore() throws InterruptedException {
        return listeners.startStore(core.vertx, wire, Server.eventLoops(settings));
    }

    ControlVerticle startController(EndpointDirectory directory) throws InterruptedException {
        ControlVerticle control = listeners.startController(core.vertx, core.streams, core.segments, directory);
        metrics.addController(control.counters(), control.mirrorLags());
        return control;
    }

    /**
     * Starts the scrubber, and returns the routes that verify data on request.
     *
     * @param ownerOf returns the node that owns a partition, or null if there is none
     */
    IntegrityRoutes startVerification(
            ScrubPositions positions, String node, Function<String, @Nullable String> ownerOf) {
        ChunkVerificationClient chunks =
                new ChunkVerificationClient(core.segments, NodePartitions.segmentsNames(core.segments.count()));
        Scrubber scrubber = started.add(
                "scrubber", Scrubber.start(settings, core.host, chunks, core.checkpoints, positions), Scrubber::close);
        metrics.metrics().add(scrubber::addTo);
        return new IntegrityRoutes(
                chunks,
                new EventVerifier(chunks, core.streams),
                CheckpointVerificationService.start(core.vertx, core.checkpoints, node, ownerOf),
                NodePartitions.streamsNames(core.streams.count()));
    }

    void superviseReaderGroups(HeadraceClient client) {
        listeners.superviseReaderGroups(core.vertx, core.streams, client, metrics.metrics());
    }

    /**
     * Returns the routes that every gateway serves.
     *
     * @param problems supplies the problems that the doctor does not find by itself
     * @param additional mounted before the doctor, so that a node can relay its requests
     */
    Listeners.Routes gatewayRoutes(
            HeadraceClient client,
            IntegrityRoutes integrity,
            Supplier<List<ReportedProblem>> problems,
            Listeners.Routes additional) {
        Listeners.Routes gateway = listeners.gatewayRoutes(client, core.streams);
        DoctorRoute doctor = new DoctorRoute(listeners.gatewayVertx(), settings, problems);
        return router -> {
            gateway.mount(router);
            integrity.mount(router);
            additional.mount(router);
            doctor.mount(router);
        };
    }

    /** Starts the HTTP listener with health, metrics and the given routes, and returns the bound port. */
    int startHttp(Listeners.Routes routes) throws InterruptedException {
        return listeners.startHttp(health::report, metrics.metrics(), routes);
    }

    /** Returns the content of the {@code READY} line for the advertised endpoints. */
    ServerAddresses addresses(Endpoint controller, Endpoint store, Endpoint http) {
        return new ServerAddresses(
                (security.advertisesTls() ? "tls://" : "") + controller,
                store.toString(),
                http.toString(),
                security.readyFields());
    }
}
