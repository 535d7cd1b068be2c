/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.bridge.member.WorkerRouter;
import io.headrace.client.HeadraceClient;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.disk.DiskProbe;
import io.headrace.persistence.ensemble.BookieReport;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.Await;
import io.headrace.server.FatalErrorHandler;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.health.BookieHealth;
import io.headrace.server.health.BookieHealthServer;
import io.headrace.server.health.ClusterMonitor;
import io.headrace.server.health.ClusterProblems;
import io.headrace.server.health.HealthReporter;
import io.headrace.server.health.NodeConditionMonitor;
import io.headrace.server.integrity.IntegrityRoutes;
import io.headrace.server.integrity.ScrubPositions;
import io.headrace.server.membership.ClusterMembership;
import io.headrace.server.membership.ClusterState;
import io.headrace.server.membership.FormatUpgrader;
import io.headrace.server.membership.FormationGate;
import io.headrace.server.membership.HandoverTracker;
import io.headrace.server.membership.NodeLoadSampler;
import io.headrace.server.membership.NodeRelay;
import io.headrace.server.membership.ServingProbe;
import io.headrace.server.membership.WeightRoute;
import io.headrace.server.monitor.NodeMetrics;
import io.headrace.server.partition.NodePartitions;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.partition.PartitionMemory;
import io.headrace.server.partition.PartitionOpener;
import io.headrace.server.ports.AdvertisedAddresses;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.ports.PreboundPorts;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.security.ServerSecurity;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.ClusterStorage;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.server.storage.ShutdownFlusher;
import io.headrace.server.storage.WriteRateController;
import io.headrace.verticles.bus.CommandBus;
import io.headrace.verticles.bus.FailureDetectorVerticle;
import io.headrace.verticles.bus.LoadBalancerVerticle;
import io.headrace.verticles.cluster.AssignmentCoordinator;
import io.headrace.verticles.cluster.ClusteredVertx;
import io.headrace.verticles.cluster.FailureDetector;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.PartitionOwnershipManager;
import io.headrace.verticles.cluster.RejoinGate;
import io.headrace.verticles.control.ControlVerticle;
import io.headrace.verticles.host.HostOptions;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.host.VertxLoop;
import io.headrace.verticles.net.TcpProbe;
import io.headrace.verticles.wire.TransitPolicy;
import io.headrace.verticles.wire.WireNode;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster node. It keeps its logs on bookies and its data in shared long-term storage. The partitions it owns depend
 * on the set of live nodes. {@link #compose} wires the components.
 */
public final class ClusterNode {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);

    private static final int PARTITION_CHECK_MILLIS = 1_000;

    /** If the lost machine also led ZooKeeper, the session timeout starts again after the election. */
    private static final long SESSION_EXPIRY_MARGIN_MILLIS = 7_000;

    /** Maximum number of concurrent handovers per node. */
    private static final int MAX_CONCURRENT_HANDOVERS = 2;

    static final List<Setting<Integer>> PORTS =
            List.of(Settings.CONTROLLER_PORT, Settings.STORE_PORT, Settings.HTTP_PORT, Settings.BUS_PORT);

    private final Settings settings;
    private final StartedComponents started;
    private final Colocation process;
    private final ListenerConfig listenerConfig;
    private final int sessionMillis;
    private final String zooKeeper;

    /** Authenticates this node to other cluster processes; empty if security is off. */
    private final Optional<ProcessCertificate> certificate;

    private final ClusterMembership membership;
    private final ClusterStorage storage;
    private final ClusterConnection connection;
    private final ServerSecurity security;
    private final Listeners listeners;
    private final AdvertisedAddresses advertised;

    /** Set when the listeners start. */
    private Optional<HeadraceClient> gatewayClient = Optional.empty();

    /**
     * What a node knows about its process.
     *
     * @param bookie reports the state of the bookie in the same process
     * @param plannedBookies the number of bookies that a new cluster will have, or 0 if it is unknown
     * @param awaitsBalance whether the start also waits until all partitions serve on their assigned nodes
     */
    record Colocation(Optional<Supplier<BookieReport>> bookie, int plannedBookies, boolean awaitsBalance) {}

    private ClusterNode(Settings settings, StartedComponents started, Colocation process)
            throws IOException, InterruptedException {
        this.settings = settings;
        this.started = started;
        this.process = process;
        this.listenerConfig = ListenerConfig.of(settings);
        this.sessionMillis = (int) settings.get(Settings.SESSION_TIMEOUT).toMillis();
        this.zooKeeper = settings.requireZooKeeper();
        this.certificate = ClusterSecurity.ofServer(settings);
        this.membership = new ClusterMembership(settings, zooKeeper, sessionMillis);
        this.storage = new ClusterStorage(settings, started, zooKeeper, sessionMillis, certificate);
        this.advertised = new AdvertisedAddresses(listenerConfig);
        // Fail fast if a port is in use.
        PreboundPorts.of(settings, PORTS).close();
        this.connection =
                ClusterConnection.open(settings, started, membership, storage, certificate, process.plannedBookies());
        this.security = started.add(
                "access control",
                ServerSecurity.ofNode(settings, certificate, connection.accounts()),
                ServerSecurity::close);
        PreboundPorts ports = PreboundPorts.none();
        this.listeners = new Listeners(
                settings,
                listenerConfig,
                started,
                ports,
                security,
                Listeners.createGatewayVertx(settings, started, ports));
    }

    /**
     * Starts a node without other roles, in the data directory itself, and blocks until it is ready.
     *
     * @throws StartException if startup fails; components that were already started are stopped
     */
    public static Server<ServerAddresses> start(Settings settings) {
        return start(settings, new Colocation(Optional.empty(), 0, false));
    }

    static Server<ServerAddresses> start(Settings settings, Colocation process) {
        return Server.start(
                started -> new ClusterNode(settings, started, process).compose(),
                ClusterMembership.MAX_HANDOVER_EXTENSION.plus(settings.timing().flushTimeout()));
    }

    private ServerAddresses compose() throws IOException, InterruptedException {
        Path data = connection.data();
        ClusterMembership.Member self = connection.self();
        PartitionCounts counts = new PartitionCounts(
                self.facts().segmentsPartitions(), self.facts().streamsPartitions());
        LongTermStorage tier2 = connection.tier2();
        BookKeeperLogStore logs = connection.logs();
        RocksCheckpointStore checkpoints = storage.openCheckpoints(data, tier2.claim());
        ZooKeeperRegistry registry = started.add(
                "registry",
                ZooKeeperRegistry.start(zooKeeper, sessionMillis, connection.session()),
                ZooKeeperRegistry::close);

        AllPartitions all = AllPartitions.of(self);
        startFormatUpgrader(self, registry, all);
        Optional<ApplicationBus> applications = ApplicationBus.create(settings, listenerConfig, self, all.state);
        ClusteredVertx.JoinResult joined = startEventLoops(self.node(), all.state, applications);
        Vertx vertx = joined.vertx();
        FencingNotifier fenced = new FencingNotifier();
        PartitionHost host = ServerAssembly.startHost(settings, started, vertx, HostOptions.CLUSTER, fenced::onFenced);
        NodePartitions partitions = new NodePartitions(
                settings,
                new PartitionOpener(
                        host,
                        logs,
                        checkpoints,
                        PartitionMemory.options(settings, false),
                        settings.timing().clock()),
                tier2,
                all.segments,
                all.streams,
                storage.watchSpace(data, logs));
        CommandBuses buses = startCommandBuses(vertx, self.node(), all);
        FailureDetectorVerticle detector = new FailureDetectorVerticle(
                self.node(),
                sessionMillis + SESSION_EXPIRY_MARGIN_MILLIS,
                buses.segments,
                new TcpProbe(vertx, FailureDetector.CONNECT_TIMEOUT_MILLIS),
                registry::reportUnreachable,
                registry::evict);
        Await.result("starting the failure detector", vertx.deployVerticle(detector), ServerAssembly.STARTUP_TIMEOUT);
        all.state.addListener(detector);
        all.state.setLivenessCheck(detector::awaitResponse);
        listeners.redirectSocketsWhile(detector::hasBrokenLink);
        WorkerRouter workers = listeners.shareWorkerPools(vertx, self.node(), all.state::view);
        logs.setRecoveryListener(host::reopenFailed);
        logs.prober()
                .setLostHosts(name -> detector.failures().values().stream()
                        .anyMatch(failure ->
                                !failure.isRefusal() && failure.address().host().equals(name)));
        PartitionOwnershipManager keeper = createKeeper(vertx, self.node(), registry, partitions, host);
        fenced.keeper = keeper::onFenced;
        FormationGate formation = new FormationGate(
                self.isFounder() ? settings.get(Settings.MEMBERS).size() : 0,
                List.of(keeper, startBalancer(vertx, self.node(), registry, partitions, host)));
        all.state.addListener(
                new RejoinGate(self.node(), formation, (millis, task) -> vertx.setTimer(millis, id -> task.run())));
        registry.listen(all.state);
        DiskProbe disk = started.add("disk probe", DiskProbe.start(data), DiskProbe::close);
        NodeConditionMonitor condition =
                new NodeConditionMonitor(self.node(), host, logs.prober(), disk, tier2.claim(), checkpoints);
        scheduleConditionCheck(vertx, keeper, condition);

        ClusterMonitor monitor = startMonitor(vertx, self.node(), counts, all.state, registry, detector);
        ServerAssembly server = new ServerAssembly(
                settings,
                started,
                security,
                listeners,
                new ServerAssembly.Core(vertx, host, all.segments, all.streams, logs::stats, checkpoints, tier2),
                Optional.empty(),
                Optional.of(monitor));
        WireNode wire = server.wire();
        wire.setTransitPolicy(
                new TransitPolicy(partition -> !all.state.isRemote(partition), HandoverTracker.DEFAULT_TIMEOUT));
        wire.setSessionRenewalCondition(registry::isConnected);
        WriteRateController rate = new WriteRateController(PartitionMemory.tailCacheBytes(settings), System.nanoTime());
        vertx.setPeriodic(ServerAssembly.BACKPRESSURE_CHECK_MILLIS, id -> {
            wire.setWritesPaused(tier2.shouldPauseWriters(logs.space()::isLowOnSpace));
            wire.setAppendRateLimit(rate.update(tier2.flushProgress(), System.nanoTime()));
        });
        HealthReporter health = server.health();
        monitor.reportProblems(health::reportedProblems);
        BookieHealth bookies = new BookieHealth(logs, connection.quorums().ensemble());
        health.addSource(bookies::problems);
        health.addSource(condition::problems);
        health.addSource(monitor::problems);
        connection.accounts().ifPresent(accounts -> health.addSource(accounts::problems));
        NodeMetrics metrics = server.metrics();
        metrics.metrics().add(condition::addTo);
        metrics.metrics().add(bookies::addTo);
        process.bookie().ifPresent(bookie -> {
            health.watchBookie(bookie);
            metrics.metrics().add(to -> BookieHealthServer.addTo(to, bookie.get()));
        });
        metrics.addCompression("log", logs.compression());
        metrics.addBus(buses.segments);
        metrics.addBus(buses.streams);

        IntegrityRoutes integrity = server.startVerification(
                ScrubPositions.inCluster(logs.scrubPositions()), self.node(), all.state::ownerOf);
        NodeInfo nodeInfo = startListeners(joined, self.node(), all, registry, server, integrity)
                .withHazelcast(applications.map(ApplicationBus::advertised));

        membership.announce(registry, nodeInfo);
        vertx.setTimer(FormationGate.TIMEOUT.toMillis(), id -> formation.open());
        health.markStarted();
        started.add("ownership", keeper, k -> ClusterMembership.handOver(registry, nodeInfo, k::shutdown, all.state));
        if (applications.isPresent()) {
            // Components stop in reverse order, so members can still commit their positions when the bridge stops.
            applications.get().start(vertx, gatewayClient, workers, started);
            monitor.reportHazelcast(applications.get()::toJson);
        }
        started.add(
                "final flush",
                new ShutdownFlusher(host, tier2, settings.timing().flushTimeout()),
                ShutdownFlusher::flush);
        started.add("readiness", health, HealthReporter::markStopping);
        ClusterMembership.awaitServing(
                self.node(),
                all.state,
                partitions.names(),
                host,
                self.isFounder() || process.awaitsBalance()
                        ? Optional.of(new ServingProbe(all.segments, all.streams))
                        : Optional.empty());
        LOG.info("Started node {} of cluster {}", nodeInfo.id(), self.facts().id());
        advertised.check(vertx);
        return server.addresses(nodeInfo.controller(), nodeInfo.store(), nodeInfo.http());
    }

    private void startFormatUpgrader(ClusterMembership.Member self, ZooKeeperRegistry registry, AllPartitions all) {
        FormatUpgrader formats = started.add(
                "format upgrader", membership.startFormatUpgrader(self, registry, all.state), FormatUpgrader::close);
        all.segments.setFeatureLevel(formats::level);
        all.streams.setFeatureLevel(formats::level);
        connection.accounts().ifPresent(accounts -> accounts.setFeatureLevel(formats::level));
    }

    /** Starts the listeners and returns the node information to register. */
    private NodeInfo startListeners(
            ClusteredVertx.JoinResult joined,
            String id,
            AllPartitions all,
            ZooKeeperRegistry registry,
            ServerAssembly server,
            IntegrityRoutes integrity)
            throws InterruptedException {
        int storePort = server.startStore();
        ControlVerticle control = server.startController(all.state);
        control.setProblemSource(() -> ClusterProblems.collect(registry.admin()));
        int controllerPort = control.port();
        int httpPort = server.startHttp(gatewayRoutes(id, all, registry, controllerPort, server, integrity));
        NodeInfo node = new NodeInfo(
                id,
                advertised.store(storePort),
                advertised.controller(controllerPort),
                advertised.http(httpPort),
                advertised.bus(joined.busPort()),
                settings.get(Settings.WEIGHT));
        return listeners.withInternalAddresses(node, storePort, httpPort);
    }

    private Listeners.Routes gatewayRoutes(
            String node,
            AllPartitions all,
            ZooKeeperRegistry registry,
            int controllerPort,
            ServerAssembly server,
            IntegrityRoutes integrity) {
        HeadraceClient client = listeners.createInternalClient(
                listenerConfig.localControllerUri(controllerPort, security.advertisesTls()),
                () -> all.state.view().nodes().values());
        server.superviseReaderGroups(client);
        gatewayClient = Optional.of(client);
        return server.gatewayRoutes(client, integrity, List::of, router -> {
            NodeRelay.mount(router, listeners.gatewayVertx(), node, all.state::view, security);
            WeightRoute.mount(router, listeners.gatewayVertx(), registry);
        });
    }

    private static ClusterMonitor startMonitor(
            Vertx vertx,
            String nodeId,
            PartitionCounts counts,
            ClusterState state,
            ZooKeeperRegistry registry,
            FailureDetectorVerticle detector) {
        ClusterMonitor monitor = new ClusterMonitor(
                nodeId,
                counts,
                state::view,
                state::isCurrent,
                detector::failures,
                registry::report,
                System::currentTimeMillis);
        scheduleCheck(vertx, monitor);
        return monitor;
    }

    private static void scheduleCheck(Vertx vertx, ClusterMonitor monitor) {
        vertx.setTimer(ClusterMonitor.PERIOD_MILLIS, id -> {
            scheduleCheck(vertx, monitor);
            monitor.check();
        });
    }

    private ClusteredVertx.JoinResult startEventLoops(
            String nodeId, ClusterState state, Optional<ApplicationBus> applications) throws InterruptedException {
        VertxOptions options = Server.vertxOptions(settings);
        int port = settings.get(Settings.BUS_PORT);
        ClusteredVertx.Listener listener = new ClusteredVertx.Listener(
                listenerConfig.bind(), port, listenerConfig.of(Settings.ADVERTISED_BUS, port));
        ClusteredVertx.JoinResult joined = started.add(
                "event loops",
                Await.result(
                        "joining the event bus",
                        ClusteredVertx.start(
                                options,
                                nodeId,
                                state::busOf,
                                listener,
                                certificate.map(cert -> new ClusteredVertx.TlsConfig(cert.keyManager(), cert.caFile())),
                                applications.map(ApplicationBus::directory)),
                        ServerAssembly.STARTUP_TIMEOUT),
                j -> Await.stopped("shutdown", j.vertx().close(), ServerAssembly.SHUTDOWN_TIMEOUT));
        joined.vertx().exceptionHandler(FatalErrorHandler::handleClustered);
        return joined;
    }

    private record CommandBuses(CommandBus<?, ?> segments, CommandBus<?, ?> streams) {}

    private static CommandBuses startCommandBuses(Vertx vertx, String nodeId, AllPartitions all) {
        CommandBus<SegmentCommand, SegmentReply> toSegments = new CommandBus<>(
                vertx,
                "segments",
                SegmentCommand.class,
                SegmentReply.class,
                number -> all.state.ownerOf(NodePartitions.segmentsName(number)),
                all.state::nextHopTo,
                CommandBus.RetryOptions.NO_RETRY);
        all.segments.setRemoteTransport(toSegments);
        toSegments.listen(nodeId, all.segments);
        CommandBus<StreamCommand, StreamReply> toStreams = new CommandBus<>(
                vertx,
                "streams",
                StreamCommand.class,
                StreamReply.class,
                number -> all.state.ownerOf(NodePartitions.streamsName(number)),
                all.state::nextHopTo,
                CommandBus.RetryOptions.IDEMPOTENT);
        all.streams.setRemoteTransport(toStreams);
        toStreams.listen(nodeId, all.streams);
        return new CommandBuses(toSegments, toStreams);
    }

    private LoadBalancerVerticle startBalancer(
            Vertx vertx, String nodeId, ZooKeeperRegistry registry, NodePartitions partitions, PartitionHost host)
            throws InterruptedException {
        AssignmentCoordinator coordinator = new AssignmentCoordinator(
                nodeId,
                partitions.names(),
                settings.get(Settings.BALANCE_THRESHOLD) / 100.0,
                System::currentTimeMillis,
                registry::store);
        LoadBalancerVerticle balancer = new LoadBalancerVerticle(
                nodeId,
                settings.get(Settings.BALANCE_INTERVAL),
                new NodeLoadSampler(nodeId, host)::sample,
                coordinator);
        Await.result("starting the load balancer", vertx.deployVerticle(balancer), ServerAssembly.STARTUP_TIMEOUT);
        return balancer;
    }

    private static PartitionOwnershipManager createKeeper(
            Vertx vertx, String nodeId, ZooKeeperRegistry registry, NodePartitions partitions, PartitionHost host) {
        VertxLoop loop = new VertxLoop(vertx.getOrCreateContext());
        PartitionOwnershipManager.Lifecycle lifecycle = new PartitionOwnershipManager.Lifecycle() {
            @Override
            public void open(String partition) {
                LOG.debug("Opening partition {}", partition);
                partitions.open(partition);
            }

            @Override
            public void drain(String partition, boolean mayStay, Consumer<Boolean> drained) {
                partitions.drain(partition, mayStay).onSuccess(drained::accept);
            }

            @Override
            public void close(String partition, Runnable closed) {
                LOG.info("Closing partition {}", partition);
                partitions.close(partition).onComplete(done -> closed.run());
            }

            @Override
            public void abandon(String partition, String reason, Runnable closed) {
                LOG.info("Abandoning partition {}", partition);
                partitions.abandon(partition, reason).onComplete(done -> closed.run());
            }

            @Override
            public void suspend(String partition) {
                host.suspend(partition);
            }

            @Override
            public void resume(String partition) {
                LOG.info("Resuming partition {}", partition);
                host.resume(partition);
            }

            @Override
            public void schedule(long millis, Runnable task) {
                vertx.setTimer(millis, id -> loop.execute(task));
            }
        };
        return new PartitionOwnershipManager(
                nodeId, partitions.names(), registry, lifecycle, loop, MAX_CONCURRENT_HANDOVERS);
    }

    /** Avoids a periodic timer, which would run all missed checks at once after a pause. */
    private static void scheduleConditionCheck(
            Vertx vertx, PartitionOwnershipManager keeper, NodeConditionMonitor monitor) {
        vertx.setTimer(PARTITION_CHECK_MILLIS, id -> {
            scheduleConditionCheck(vertx, keeper, monitor);
            keeper.check(monitor.condition());
        });
    }

    private static int[] slotTable(List<Integer> slots) {
        return slots.stream().mapToInt(Integer::intValue).toArray();
    }

    /** All partitions in the cluster, and their owners. */
    private record AllPartitions(
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            PartitionRouter<StreamCommand, StreamReply> streams,
            ClusterState state) {
        static AllPartitions of(ClusterMembership.Member self) {
            PartitionRouter<SegmentCommand, SegmentReply> segments =
                    PartitionRouter.ofSegments(slotTable(self.facts().segments()));
            return new AllPartitions(
                    segments,
                    PartitionRouter.ofScopes(slotTable(self.facts().streams())),
                    new ClusterState(self.node(), segments, NodePartitions.segmentsNames(segments.count())));
        }
    }

    /**
     * Notifies the keeper of fenced partitions. The host needs this callback before the keeper exists, but no partition
     * is opened, or fenced, until the keeper is set.
     */
    private static final class FencingNotifier {
        private volatile Consumer<String> keeper = name -> {};

        void onFenced(String name) {
            keeper.accept(name);
        }
    }
}
