/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.client.HeadraceClient;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.Await;
import io.headrace.server.FatalErrors;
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
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.DataDirectory;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.server.storage.NodeFile;
import io.headrace.verticles.bus.CommandBus;
import io.headrace.verticles.cluster.ClusteredVertx;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.PartitionKeeper;
import io.headrace.verticles.cluster.Role;
import io.headrace.verticles.control.ControlVerticle;
import io.headrace.verticles.host.HostOptions;
import io.headrace.verticles.host.HostedPartition;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.host.Partitions;
import io.headrace.verticles.host.VertxLoop;
import io.headrace.verticles.net.Endpoint;
import io.headrace.verticles.net.Reach;
import io.headrace.verticles.wire.Transit;
import io.headrace.verticles.wire.WireNode;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.SessionFile;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster node. It keeps its logs on bookies and its data in shared long-term storage. The partitions it owns depend
 * on the set of live nodes. {@link #compose} wires the components.
 */
public final class ClusterNode {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);

    private static final Duration START_LIMIT = Duration.ofSeconds(60);
    private static final Duration END_LIMIT = Duration.ofSeconds(4);
    private static final int HOLD_MILLIS = 50;
    private static final int LOOK_MILLIS = 1_000;

    /** Maximum number of concurrent handovers per node. */
    private static final int MOVES = 2;

    private final Settings settings;
    private final Started started;
    private final Exposure exposure;
    private final Set<Role> roles;
    private final int sessionMillis;
    private final String zooKeeper;

    /** Authenticates this node to other cluster processes; empty if security is off. */
    private final Optional<ProcessCertificate> certificate;

    private final ClusterMembership membership;
    private final ClusterStorage storage;
    private final ServerSecurity security;
    private final Faces faces;
    private final OwnAddresses own;

    private ClusterNode(Settings settings, Started started) {
        this.settings = settings;
        this.started = started;
        this.exposure = Exposure.of(settings);
        this.roles = settings.get(Settings.ROLES);
        this.sessionMillis = (int) settings.get(Settings.SESSION_TIMEOUT).toMillis();
        this.zooKeeper = settings.get(Settings.ZOOKEEPER)
                .orElseThrow(() -> new StartException("a cluster node requires --" + Settings.ZOOKEEPER.name()
                        + " HOST:PORT,...; to run a single server, use headrace standalone"));
        this.certificate = ClusterSecurity.ofServer(settings);
        this.membership = new ClusterMembership(settings, zooKeeper, sessionMillis);
        this.storage = new ClusterStorage(settings, started, zooKeeper, sessionMillis, certificate);
        this.security =
                started.add("access control", ServerSecurity.ofNode(settings, certificate), ServerSecurity::close);
        this.faces = new Faces(settings, exposure, started, OpenPorts.none(), security);
        this.own = new OwnAddresses(exposure);
    }

    /**
     * Starts a node and blocks until it is ready.
     *
     * @throws StartException if startup fails; components that were already started are stopped
     */
    public static Server<Addresses> start(Settings settings) {
        return Server.start(started -> new ClusterNode(settings, started).compose());
    }

    private Addresses compose() throws IOException, InterruptedException {
        // Fail fast if a port is in use.
        OpenPorts.of(settings, ports()).close();
        DataDirectory directory = started.add(
                "data directory", DataDirectory.open(settings.get(Settings.DATA), NodeFile.NAME), DataDirectory::close);
        Path data = directory.path();
        ClusterMembership.Member self = membership.enter(data);
        PartitionCounts counts = new PartitionCounts(
                self.facts().segmentsPartitions(), self.facts().streamsPartitions());

        LongTermStorage tier2 = storage.longTermStorage(data, counts, self.facts());
        BookKeeperLogStore logs = started.add("logs", storage.logs(), BookKeeperLogStore::close);
        RocksCheckpointStore checkpoints =
                storage.checkpoints(data, tier2.claim().orElseThrow());
        ZooKeeperRegistry registry = started.add(
                "registry",
                ZooKeeperRegistry.start(
                        zooKeeper, sessionMillis, new SessionFile(data.resolve(ClusterMembership.SESSION))),
                ZooKeeperRegistry::close);

        AllPartitions all = AllPartitions.of(self);
        ClusteredVertx.Joined joined = eventLoops(self.node(), all.state);
        Vertx vertx = joined.vertx();
        Fenced fenced = new Fenced();
        PartitionHost host = host(vertx, fenced);
        NodePartitions partitions = new NodePartitions(
                settings,
                new PartitionOpener(host, logs, checkpoints, PartitionMemory.options(settings, counts, false)),
                tier2,
                all.segments,
                all.streams);
        NodeMetrics metrics = new NodeMetrics();
        bus(vertx, self.node(), all, metrics);
        PartitionKeeper keeper = keeper(vertx, self.node(), registry, partitions);
        fenced.keeper = keeper::fenced;
        all.state.tell(keeper);
        registry.listen(all.state);
        vertx.setPeriodic(LOOK_MILLIS, id -> keeper.look(unopenable(host)));

        WireNode wire = faces.node(all.segments);
        wire.deferRequests(new Transit(partition -> !all.state.isElsewhere(partition), HandOvers.LIMIT));
        vertx.setPeriodic(HOLD_MILLIS, id -> wire.holdAppends(tier2.holdsWriters(logs.space()::isShort)));
        ClusterWatch watch = watch(vertx, self.node(), counts, all.state, registry);
        Health health = new Health(host, wire.counters(), Optional.empty(), tier2, Optional.of(watch));
        health.watch(checkpoints);
        watch.reportProblems(health::reportedProblems);
        BookieHealth bookies =
                new BookieHealth(logs, settings.get(Settings.BOOKIES).ensemble());
        health.addSource(bookies::problems);
        metrics.metrics().add(bookies::addTo);
        metrics.health(health);
        metrics.partitions(host);
        metrics.logs(logs::numbers);
        metrics.store(wire.counters());
        metrics.storage(tier2);
        metrics.cluster(watch);
        ChunkChecks chunkChecks = new ChunkChecks(all.segments, partitions.segmentsNames());
        Scrubber scrubber =
                started.add("scrubber", Scrubber.start(settings, host, chunkChecks, checkpoints), Scrubber::close);
        metrics.metrics().add(scrubber::addTo);
        IntegrityRoutes integrity = new IntegrityRoutes(
                chunkChecks,
                CheckpointChecks.start(vertx, checkpoints, self.node(), all.state::ownerOf),
                partitions.streamsNames());
        NodeInfo me = startListeners(joined, self.node(), all, wire, health, metrics, integrity);

        membership.announce(registry, me);
        health.opened();
        started.add("ownership", keeper, k -> ClusterMembership.handOver(registry, me, k::end, all.state));
        started.add("readiness", health, Health::closing);
        ClusterMembership.awaitOwners(all.state, partitions);
        LOG.info("Started node {} of cluster {}", me.id(), self.facts().id());
        own.check(vertx);
        return new Addresses(
                (security.tls().isOn() ? "tls://" : "") + me.controller(),
                me.store().toString(),
                me.http().toString(),
                security.ready());
    }

    /** Returns the port settings for this node's roles. */
    private List<Setting<Integer>> ports() {
        List<Setting<Integer>> ports = new ArrayList<>();
        if (roles.contains(Role.CONTROLLER)) {
            ports.add(Settings.CONTROLLER_PORT);
        }
        if (roles.contains(Role.STORE)) {
            ports.add(Settings.STORE_PORT);
        }
        ports.addAll(List.of(Settings.HTTP_PORT, Settings.BUS_PORT));
        return ports;
    }

    /** Starts the listeners for this node's roles and returns the node information to register. */
    private NodeInfo startListeners(
            ClusteredVertx.Joined joined,
            String id,
            AllPartitions all,
            WireNode wire,
            Health health,
            NodeMetrics metrics,
            IntegrityRoutes integrity)
            throws InterruptedException {
        Vertx vertx = joined.vertx();
        int storePort = roles.contains(Role.STORE) ? faces.store(vertx, wire, Server.EVENT_LOOPS) : 0;
        int controllerPort = roles.contains(Role.CONTROLLER) ? controller(vertx, all, metrics) : 0;
        int httpPort = faces.http(
                vertx, health::report, metrics.metrics(), gateway(vertx, id, all, controllerPort, metrics, integrity));
        return new NodeInfo(
                id,
                roles.contains(Role.STORE) ? own.store(storePort) : nowhere(),
                roles.contains(Role.CONTROLLER) ? own.controller(controllerPort) : nowhere(),
                own.http(httpPort),
                own.bus(joined.busPort()),
                roles,
                settings.get(Settings.WEIGHT));
    }

    private int controller(Vertx vertx, AllPartitions all, NodeMetrics metrics) throws InterruptedException {
        ControlVerticle control = faces.controller(vertx, all.streams, all.state);
        metrics.controller(control.counters(), control.mirrored());
        control.reportProblems(() -> {
            try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, sessionMillis)) {
                return ClusterProblems.collect(admin);
            }
        });
        return control.port();
    }

    /**
     * Creates the gateway routes.
     *
     * @param controllerPort the local controller port, or 0 to start an internal controller for the gateway
     */
    private Faces.Routes gateway(
            Vertx vertx,
            String node,
            AllPartitions all,
            int controllerPort,
            NodeMetrics metrics,
            IntegrityRoutes integrity)
            throws InterruptedException {
        boolean isGateway = roles.contains(Role.GATEWAY);
        if (!isGateway && controllerPort == 0 && security.audit().isEmpty()) {
            return (router, login) -> {};
        }
        HeadraceClient client = faces.client(
                controllerPort == 0
                        ? faces.ownController(vertx, all.streams, all.state)
                        : exposure.self(controllerPort, security.tls().isOn()));
        if (controllerPort != 0) {
            faces.measureGroups(all.streams, client, metrics.metrics());
        }
        if (!isGateway) {
            return (router, login) -> {};
        }
        Faces.Routes own = faces.gateway(vertx, client, all.streams);
        return (router, login) -> {
            own.mount(router, login);
            integrity.mount(router);
            NodeRelay.mount(router, vertx, node, all.state::httpOf, security);
            DoctorRoute.mount(router, vertx, settings, List::of);
            WeightRoute.mount(router, vertx, zooKeeper);
        };
    }

    /** Returns the placeholder address for a listener that this node does not run. */
    private Endpoint nowhere() {
        return new Endpoint(exposure.advertised(), 0);
    }

    private static ClusterWatch watch(
            Vertx vertx, String me, PartitionCounts counts, ClusterState state, ZooKeeperRegistry registry) {
        Reach reach = new Reach(vertx, ClusterWatch.LIMIT_MILLIS);
        ClusterWatch watch = new ClusterWatch(
                me, counts, state::view, state::isCurrent, reach::attempt, registry::report, System::currentTimeMillis);
        lookAfterAWhile(vertx, watch);
        return watch;
    }

    private static void lookAfterAWhile(Vertx vertx, ClusterWatch watch) {
        vertx.setTimer(
                ClusterWatch.PERIOD_MILLIS, id -> watch.look().onComplete(done -> lookAfterAWhile(vertx, watch)));
    }

    private ClusteredVertx.Joined eventLoops(String me, ClusterState state) throws InterruptedException {
        VertxOptions options = Server.vertxOptions();
        int port = settings.get(Settings.BUS_PORT);
        ClusteredVertx.Listener listener =
                new ClusteredVertx.Listener(exposure.bind(), port, exposure.of(Settings.ADVERTISED_BUS, port));
        ClusteredVertx.Joined joined = started.add(
                "event loops",
                Await.result(
                        "joining the event bus",
                        ClusteredVertx.start(
                                options,
                                me,
                                state::busOf,
                                listener,
                                certificate.map(own -> new ClusteredVertx.Encryption(own.keys(), own.authority()))),
                        START_LIMIT),
                j -> Await.result("shutdown", j.vertx().close(), END_LIMIT));
        joined.vertx().exceptionHandler(cause -> FatalErrors.handle("an event loop", cause));
        return joined;
    }

    private PartitionHost host(Vertx vertx, Fenced fenced) throws InterruptedException {
        return started.add(
                "partitions",
                Await.result(
                        "starting event loops",
                        PartitionHost.start(
                                vertx, Server.EVENT_LOOPS, HostOptions.DEFAULT, (name, cause) -> fenced.tell(name)),
                        START_LIMIT),
                h -> Await.result("shutdown", h.close(), END_LIMIT));
    }

    private static void bus(Vertx vertx, String me, AllPartitions all, NodeMetrics metrics) {
        CommandBus<SegmentCommand, SegmentReply> toSegments = new CommandBus<>(
                vertx,
                "segments",
                SegmentCommand.class,
                SegmentReply.class,
                number -> all.state.ownerOf(NodePartitions.segmentsName(number)),
                CommandBus.Patience.ONCE);
        all.segments.reachOthersBy(toSegments);
        toSegments.listen(me, all.segments);
        CommandBus<StreamCommand, StreamReply> toStreams = new CommandBus<>(
                vertx,
                "streams",
                StreamCommand.class,
                StreamReply.class,
                number -> all.state.ownerOf(NodePartitions.streamsName(number)),
                CommandBus.Patience.REPEATING);
        all.streams.reachOthersBy(toStreams);
        toStreams.listen(me, all.streams);
        metrics.bus(toSegments);
        metrics.bus(toStreams);
    }

    private static PartitionKeeper keeper(
            Vertx vertx, String me, ZooKeeperRegistry registry, NodePartitions partitions) {
        VertxLoop loop = new VertxLoop(vertx.getOrCreateContext());
        PartitionKeeper.Places places = new PartitionKeeper.Places() {
            @Override
            public void open(String partition) {
                LOG.info("Opening partition {}", partition);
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
            public void abandon(String partition, Runnable closed) {
                LOG.info("Abandoning partition {}", partition);
                partitions
                        .abandon(partition, "this node has lost its ZooKeeper session")
                        .onComplete(done -> closed.run());
            }

            @Override
            public void later(long millis, Runnable task) {
                vertx.setTimer(millis, id -> loop.execute(task));
            }
        };
        Map<Role, List<String>> kinds =
                Map.of(Role.STORE, partitions.segmentsNames(), Role.CONTROLLER, partitions.streamsNames());
        return new PartitionKeeper(me, kinds, registry, places, loop, MOVES);
    }

    /**
     * Returns the partitions that cannot be opened because of the local disk. Another node may be able to open them.
     */
    private static Set<String> unopenable(PartitionHost host) {
        return host.partitions().stream()
                .filter(HostedPartition::isDiskInTheWay)
                .<String>map(HostedPartition::name)
                .collect(Collectors.toSet());
    }

    private static int[] table(List<Integer> slots) {
        return slots.stream().mapToInt(Integer::intValue).toArray();
    }

    /** All partitions in the cluster, and their owners. */
    private record AllPartitions(
            Partitions<SegmentCommand, SegmentReply> segments,
            Partitions<StreamCommand, StreamReply> streams,
            ClusterState state) {
        static AllPartitions of(ClusterMembership.Member self) {
            Partitions<SegmentCommand, SegmentReply> segments =
                    Partitions.ofSegments(table(self.facts().segments()));
            return new AllPartitions(
                    segments,
                    Partitions.ofScopes(table(self.facts().streams())),
                    new ClusterState(self.node(), segments, NodePartitions.segmentsNames(segments.count())));
        }
    }

    /**
     * Notifies the keeper of fenced partitions. The host needs this callback before the keeper exists, but no partition
     * is opened, or fenced, until the keeper is set.
     */
    private static final class Fenced {
        private volatile Consumer<String> keeper = name -> {};

        void tell(String name) {
            keeper.accept(name);
        }
    }
}
