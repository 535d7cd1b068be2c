/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.member.WorkerRouter;
import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.spi.LocalController;
import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.AccessService;
import io.headrace.server.Await;
import io.headrace.server.FatalErrorHandler;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.audit.AuditWriter;
import io.headrace.server.cli.Version;
import io.headrace.server.debug.DebugRoutes;
import io.headrace.server.health.HealthServer;
import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.Metrics;
import io.headrace.server.monitor.GroupSupervisor;
import io.headrace.server.monitor.HistoryRoute;
import io.headrace.server.monitor.HttpCounters;
import io.headrace.server.ports.ConnectionLimits;
import io.headrace.server.ports.HostHeaderValidator;
import io.headrace.server.ports.InternalAddresses;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.ports.PreboundPorts;
import io.headrace.server.security.ServerSecurity;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.bus.WorkerBus;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.control.ControlOptions;
import io.headrace.verticles.control.ControlVerticle;
import io.headrace.verticles.control.EndpointDirectory;
import io.headrace.verticles.gateway.AdminApi;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.ConsoleRoutes;
import io.headrace.verticles.gateway.CorsPolicy;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.GatewaySecurity;
import io.headrace.verticles.gateway.GatewayVerticle;
import io.headrace.verticles.gateway.LogoutStore;
import io.headrace.verticles.gateway.ProxyPasswordFilter;
import io.headrace.verticles.gateway.ResponseDeadline;
import io.headrace.verticles.gateway.TableLogoutStore;
import io.headrace.verticles.gateway.data.DataApi;
import io.headrace.verticles.gateway.data.GatewayResources;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.net.ClientAddressResolver;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.quota.OwnerMonitor;
import io.headrace.verticles.wire.WireNode;
import io.headrace.verticles.wire.WireOptions;
import io.headrace.verticles.wire.WireVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import java.net.BindException;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Starts a server's listeners and registers them for shutdown. */
public final class Listeners {
    /** The ports of a standalone server. */
    public static final List<Setting<Integer>> PORTS =
            List.of(Settings.CONTROLLER_PORT, Settings.STORE_PORT, Settings.HTTP_PORT);

    /** The first TLS listener loads the TLS libraries, which is slow on CPU-constrained machines. */
    private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

    /**
     * Backpressure limit: the segment store stops reading when in-flight requests across all connections exceed this
     * size.
     */
    private static final long MAX_IN_FLIGHT_BYTES = 128L << 20;

    private final Settings settings;
    private final ListenerConfig config;
    private final ConnectionLimits limits;
    private final StartedComponents started;
    private final PreboundPorts ports;
    private final ServerSecurity security;
    private final GatewayResources gateway;
    private final Vertx gatewayVertx;
    private final OwnerMonitor owners;
    /** The bound ports, keyed by the setting of the advertised address. */
    private final Map<Setting<Optional<Endpoint>>, Integer> boundPorts = new HashMap<>();

    private LogoutStore logouts = LogoutStore.UNAVAILABLE;
    private Optional<LocalController> localController = Optional.empty();
    private Optional<BooleanSupplier> brokenLinkCondition = Optional.empty();

    /** @param ports the pre-bound ports; the caller enables accepting on all of them except the HTTP port */
    Listeners(
            Settings settings,
            ListenerConfig config,
            StartedComponents started,
            PreboundPorts ports,
            ServerSecurity security,
            Vertx gatewayVertx) {
        this.security = security;
        this.settings = settings;
        this.config = config;
        this.limits = ConnectionLimits.of(settings);
        this.started = started;
        this.ports = ports;
        this.gateway = gatewayResources(settings);
        this.gatewayVertx = gatewayVertx;
        this.owners = new OwnerMonitor(security.access().audit());
    }

    /** Creates the gateway's event loops. Call before starting partitions, which send replies to them until they stop. */
    static Vertx createGatewayVertx(Settings settings, StartedComponents started, PreboundPorts ports) {
        Vertx vertx = ports.createVertx(Server.vertxOptions(settings)
                .setEventLoopPoolSize(gatewayResources(settings).instances()));
        vertx.exceptionHandler(cause -> FatalErrorHandler.handle("a gateway event loop", cause));
        return started.add(
                "gateway event loops",
                vertx,
                loops -> Await.stopped("closing the gateway event loops", loops.close(), CLOSE_TIMEOUT));
    }

    private static GatewayResources gatewayResources(Settings settings) {
        return new GatewayResources(dataOptions(settings), Runtime.getRuntime().availableProcessors());
    }

    /** Returns the Vert.x instance of the HTTP routes. It is separate so that fan-out does not delay partitions. */
    Vertx gatewayVertx() {
        return gatewayVertx;
    }

    /** Creates the state shared by all segment store connections. */
    WireNode createWireNode(
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            PartitionRouter<StreamCommand, StreamReply> streams) {
        return new WireNode(
                segments,
                streams,
                MAX_IN_FLIGHT_BYTES,
                WireOptions.DEFAULT
                        .withAddress(config.bind(), settings.get(Settings.STORE_PORT))
                        .withMaxConnections(limits.perListener())
                        .withControllerPort(settings.get(Settings.CONTROLLER_PORT)),
                security.access(),
                security.tls());
    }

    /**
     * Starts the segment store listener.
     *
     * @param instances the number of event loops that share its connections
     * @return the bound port
     */
    int startStore(Vertx vertx, WireNode node, int instances) throws InterruptedException {
        node.registerWith(owners);
        Queue<WireVerticle> verticles = new ConcurrentLinkedQueue<>();
        Supplier<WireVerticle> factory = () -> {
            WireVerticle verticle = new WireVerticle(node);
            verticles.add(verticle);
            return verticle;
        };
        deploy(
                vertx,
                Settings.STORE_PORT,
                () -> vertx.deployVerticle(factory, new DeploymentOptions().setInstances(instances)));
        boundPorts.put(Settings.ADVERTISED_STORE, verticles.element().port());
        return verticles.element().port();
    }

    /** Starts the controller listener and returns its verticle. */
    ControlVerticle startController(
            Vertx vertx,
            PartitionRouter<StreamCommand, StreamReply> streams,
            PartitionRouter<SegmentCommand, SegmentReply> segments,
            EndpointDirectory directory)
            throws InterruptedException {
        ControlVerticle control = new ControlVerticle(
                new ControlOptions(config.bind(), settings.get(Settings.CONTROLLER_PORT), limits.perListener()),
                streams,
                segments,
                directory,
                security.access(),
                security.tls());
        control.registerWith(owners);
        localController = Optional.of(control.localController());
        deploy(vertx, Settings.CONTROLLER_PORT, () -> vertx.deployVerticle(control));
        boundPorts.put(Settings.ADVERTISED_CONTROLLER, control.port());
        return control;
    }

    /** Additional HTTP routes to serve alongside {@code /health}. Mounted once per gateway instance, on its event loop. */
    public interface Routes {
        void mount(ApiRouter router);
    }

    /**
     * Creates the internal client used by {@link #gatewayRoutes} and {@link #superviseReaderGroups}, and starts the audit writer on
     * it. Call after starting the segment store and the controller.
     *
     * @param nodes returns the live nodes of the cluster
     */
    @SuppressWarnings("ReferenceEquality")
    HeadraceClient createInternalClient(URI controller, Supplier<Collection<NodeInfo>> nodes) {
        ClientOptions options = ClientOptions.of(controller)
                .withLoops(gateway.instances())
                .withDeadline(PeerLimits.CALL_TIMEOUT)
                .withLocalController(localController.orElseThrow());
        if (!security.isBehindTlsProxy()) {
            options = options.withAddressTranslator(new InternalAddresses(config, boundPorts, nodes)::translate);
        }
        if (security.internalCredentials().isPresent()) {
            options = options.withCredentials(security.internalCredentials().get());
        }
        if (security.caFile().isPresent()) {
            options = options.withTrust(security.caFile().get());
        }
        HeadraceClient client = started.add("internal client", HeadraceClient.connect(options), HeadraceClient::close);
        if (security.access() != AccessService.OPEN) {
            // With shared connections, a user's table updates and watches could delay its own revocation.
            HeadraceClient separate =
                    started.add("logout client", HeadraceClient.connect(options.withLoops(1)), HeadraceClient::close);
            logouts = new TableLogoutStore(separate, settings.timing().clock());
        }
        security.audit()
                .ifPresent(log -> started.add(
                        "audit",
                        new AuditWriter(
                                log, client, settings.get(Settings.AUDIT_LOG), settings.get(Settings.AUDIT_RETENTION)),
                        AuditWriter::close));
        return client;
    }

    /** Returns a node's registration with the addresses that {@code internal-host} gives to its bound ports. */
    NodeInfo withInternalAddresses(NodeInfo node, int storePort, int httpPort) {
        Map<Endpoint, Endpoint> internal = new HashMap<>();
        settings.get(Settings.INTERNAL_HOST)
                .filter(host -> !security.isBehindTlsProxy())
                .ifPresent(host -> {
                    internal.put(node.store(), new Endpoint(host, storePort));
                    internal.put(node.http(), new Endpoint(host, httpPort));
                });
        return node.withInternal(internal);
    }

    /** Starts supervising the reader groups in the scopes that this node serves. */
    void superviseReaderGroups(
            Vertx vertx, PartitionRouter<StreamCommand, StreamReply> streams, HeadraceClient client, Metrics metrics) {
        GroupSupervisor supervisor = started.add(
                "reader group supervisor",
                new GroupSupervisor(streams, client, vertx.eventBus(), settings.timing()),
                GroupSupervisor::close);
        metrics.add(supervisor::addTo);
    }

    /**
     * Returns the routes for the admin API, the console and the data API. The data API reads and writes events through
     * the client.
     */
    Routes gatewayRoutes(HeadraceClient client, PartitionRouter<StreamCommand, StreamReply> streams) {
        return router -> {
            router.auth().enableCreateOnAppend(streams);
            DataApi data = DataApi.mount(router, gatewayVertx, client, gateway);
            brokenLinkCondition.ifPresent(data::redirectSocketsWhile);
            AdminApi.mount(router, gatewayVertx, streams);
            ConsoleRoutes.mount(router);
        };
    }

    /** See {@link DataApi#redirectSocketsWhile}. Call before {@link #startHttp}. */
    void redirectSocketsWhile(BooleanSupplier condition) {
        brokenLinkCondition = Optional.of(condition);
    }

    /** See {@link GatewayResources#shareWorkerPools}. Call before {@link #startHttp}. */
    WorkerRouter shareWorkerPools(Vertx vertx, String node, Supplier<ClusterView> view) throws InterruptedException {
        WorkerBus bus = gateway.shareWorkerPools(vertx, node, view);
        Await.result("starting the worker bus", bus.listen(), OPEN_TIMEOUT);
        return bus;
    }

    private static DataOptions dataOptions(Settings settings) {
        return DataOptions.DEFAULT
                .withClock(settings.timing().clock())
                .withMaxMessageBytes(settings.get(Settings.HTTP_MESSAGE_KIB) << 10)
                .withOrigins(settings.get(Settings.HTTP_ORIGINS));
    }

    /** Starts the HTTP listener with {@code /health}, {@code /metrics} and {@code extraRoutes}, and returns the bound port. */
    int startHttp(Supplier<HealthServer.Report> report, Metrics metrics, Routes extraRoutes)
            throws InterruptedException {
        started.add("metrics", metrics, Metrics::close);
        HttpCounters counters = new HttpCounters();
        metrics.add(counters::addTo);
        security.audit().ifPresent(log -> metrics.add(to -> to.add(Metric.AUDIT_DROPPED, log.dropped())));
        CorsPolicy cors = new CorsPolicy(dataOptions(settings).origins());
        GatewaySecurity gatewaySecurity = new GatewaySecurity(gatewayVertx, security.access(), logouts, owners);
        gatewayVertx.setPeriodic(OwnerMonitor.SAMPLE_MILLIS, timer -> owners.sample());
        Routes history = HistoryRoute.start(gatewayVertx, metrics)::accept;
        DebugRoutes debug = new DebugRoutes(gatewayVertx);
        return deployGateway(cors, () -> {
            Router filters = Router.router(gatewayVertx);
            filters.route().handler(counters::count);
            HostHeaderValidator.mount(filters, settings, config);
            cors.mount(filters);
            if (settings.get(Settings.HTTP_PROXY_PASSWORDS) == Settings.ProxyPasswords.DENY) {
                ProxyPasswordFilter.mount(filters);
            }
            ResponseDeadline.mount(filters, () -> report.get().problem());
            ApiRouter router = new ApiRouter(filters, gatewayVertx, gatewaySecurity);
            extraRoutes.mount(router);
            history.mount(router);
            debug.mount(router, Version.current());
            HealthServer.mount(router, gatewayVertx, report, metrics::text);
            return router;
        });
    }

    private int deployGateway(CorsPolicy cors, Supplier<ApiRouter> routerFactory) throws InterruptedException {
        var listener = new GatewayVerticle.SharedListener(
                config.bind(),
                settings.get(Settings.HTTP_PORT),
                gateway.instances(),
                dataOptions(settings).maxMessageBytes(),
                security.tls(),
                new ConnectionLimiter("HTTP", limits.http()),
                new ClientAddressResolver(settings.get(Settings.HTTP_PROXIES)),
                cors);
        Queue<GatewayVerticle> verticles = new ConcurrentLinkedQueue<>();
        Supplier<GatewayVerticle> factory = () -> {
            GatewayVerticle verticle = new GatewayVerticle(listener, routerFactory);
            verticles.add(verticle);
            return verticle;
        };
        deploy(
                gatewayVertx,
                Settings.HTTP_PORT,
                () -> gatewayVertx.deployVerticle(factory, new DeploymentOptions().setInstances(gateway.instances())));
        // Accept HTTP clients before the server is ready, because monitoring polls /health during startup.
        ports.startAccepting(settings.get(Settings.HTTP_PORT));
        return verticles.element().port();
    }

    private void deploy(Vertx vertx, Setting<Integer> setting, Supplier<Future<String>> deployment)
            throws InterruptedException {
        String id = listen(setting, deployment);
        started.add(setting.name(), id, i -> Await.stopped("closing the listener", vertx.undeploy(i), CLOSE_TIMEOUT));
    }

    private <T> T listen(Setting<Integer> setting, Supplier<Future<T>> server) throws InterruptedException {
        ports.handOver(settings.get(setting));
        try {
            return Await.result("opening port " + settings.get(setting), server.get(), OPEN_TIMEOUT);
        } catch (StartException e) {
            if (e.getCause() instanceof BindException cause) {
                throw PreboundPorts.bindError(config.bind(), setting, settings.get(setting), cause);
            }
            throw e;
        }
    }
}
