/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.member.PeerMembershipManager;
import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.bridge.publish.GatewayPublisher;
import io.headrace.bridge.publish.ProducerDispatcher;
import io.headrace.client.HeadraceClient;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.HeartbeatParameter;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.RequestAdmission;
import io.headrace.verticles.gateway.http.ApiSpecRoutes;
import io.headrace.verticles.gateway.http.DeadLetterRoutes;
import io.headrace.verticles.gateway.http.EventRoutes;
import io.headrace.verticles.gateway.http.GroupRoutes;
import io.headrace.verticles.gateway.http.RequestBodyReader;
import io.headrace.verticles.gateway.http.RequestPathValidator;
import io.headrace.verticles.gateway.http.SegmentRoutes;
import io.headrace.verticles.gateway.http.StreamMaintenanceRoutes;
import io.headrace.verticles.gateway.http.TableRoutes;
import io.headrace.verticles.gateway.http.WorkerRoutes;
import io.headrace.verticles.gateway.read.GatewayReader;
import io.headrace.verticles.gateway.socket.SocketAccessFilter;
import io.headrace.verticles.gateway.socket.SocketEnvironment;
import io.headrace.verticles.gateway.socket.SocketPeer;
import io.headrace.verticles.gateway.socket.SocketPublishHandler;
import io.headrace.verticles.gateway.socket.SocketSession;
import io.headrace.verticles.gateway.socket.SocketSubscriptionHandler;
import io.headrace.verticles.net.LoopWorkLimiter;
import io.headrace.verticles.quota.OwnerMonitor;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.ext.web.RoutingContext;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The HTTP data API: {@code POST} and {@code GET} (also as server-sent events) on a stream's {@code events}, and
 * WebSockets on {@code /v1/socket}. Also serves stream segments, reader groups, key-value tables and the API
 * specifications. Each gateway instance has its own, confined to its event loop.
 */
public final class DataApi implements SocketEnvironment {
    private static final String SOCKET = "/v1/socket";
    private static final String SUBPROTOCOL_HEADER = "Sec-WebSocket-Protocol";
    private static final long SHUTDOWN_GRACE_MILLIS = 1_000;
    private static final long LINK_CHECK_MILLIS = 500;

    private final Context context;
    private final DataOptions options;
    private final HttpAuthHandler auth;
    private final GatewayPublisher publisher;
    private final LargeEventFetcher largeEvents;
    private final GatewayReader reader;
    private final ProducerDispatcher producers;
    private final PeerMembershipManager memberships;
    private final RequestAdmission admission;
    private final LoopWorkLimiter work;
    private final MemoryLimiter state;

    /** Limits pages and table values. */
    private final UnsentBytesLimiter responses;

    private final ByteBudget budget;

    /** Separate budget for partially received bodies and large messages, so that slow senders do not delay small messages. */
    private final ByteBudget receiveBudget;

    private final Set<SocketSession> sessions = new HashSet<>();
    private boolean isShuttingDown;
    private BooleanSupplier hasBrokenLink = () -> false;

    private DataApi(Context context, HeadraceClient client, GatewayResources node, ApiRouter router) {
        this.auth = router.auth();
        this.admission = router.admission();
        this.state = node.state;
        OwnerMonitor owners = router.owners();
        state.reportTo(owners::register);
        this.context = context;
        this.options = node.options();
        this.publisher = new GatewayPublisher(
                client, context, options.maxBytesInFlight(), GatewayPublisher.cacheBytes(node.instances()));
        this.largeEvents = new LargeEventFetcher(
                client,
                context,
                new UnsentBytesLimiter(owners.register("large events", new ByteBudget(options.maxBytesInFlight()))));
        this.reader = new GatewayReader(
                client,
                context,
                largeEvents,
                owners.register("readers", new ByteBudget(options.maxBytesInFlight() / 2)),
                owners.register("searches", new ByteBudget(options.maxBytesInFlight() / 4)),
                state);
        this.work = new LoopWorkLimiter(reader::yieldThen);
        this.responses = new UnsentBytesLimiter(
                owners.register("pages and table values", new ByteBudget(options.maxBytesInFlight())));
        this.producers = node.producers(client, context);
        producers.reportTo(owners::register);
        this.memberships = new PeerMembershipManager(client, context, largeEvents, state, node.workerRouter());
        this.budget = owners.register("appends and updates", new ByteBudget(options.maxBytesInFlight()));
        this.receiveBudget =
                owners.register("partly received requests", new ByteBudget(options.maxBytesInFlight() / 2));
    }

    /**
     * Registers the routes. Must be called on the HTTP server's event loop, before any route that reads request bodies
     * is added.
     *
     * @param client a client connected to this cluster
     * @return the mounted API
     */
    public static DataApi mount(ApiRouter router, Vertx vertx, HeadraceClient client, DataOptions options) {
        return mount(router, vertx, client, new GatewayResources(options, 1));
    }

    /** Registers the routes for one of several gateway instances. */
    public static DataApi mount(ApiRouter router, Vertx vertx, HeadraceClient client, GatewayResources node) {
        DataApi api = new DataApi(vertx.getOrCreateContext(), client, node, router);
        DataOptions options = api.options;
        router.onShutdown(() -> api.memberships.drain().compose(drained -> api.shutDown()));
        router.filter("/v1/*", RequestPathValidator::check);
        router.get(SOCKET, Operation.CONNECT)
                .handler(api.auth::authenticateUpgrade)
                .handler(HttpAuthHandler::admitUpgrade)
                .handler(api::upgrade);
        RequestBodyReader bodyReader = new RequestBodyReader(api.receiveBudget, api.budget, options.maxMessageBytes());
        new EventRoutes(api.auth, api.publisher, api.producers, api.reader, bodyReader, api.responses, options)
                .mount(router);
        new SegmentRoutes(client, api.context, options.clock()).mount(router);
        new StreamMaintenanceRoutes(client, api.context, bodyReader).mount(router);
        new DeadLetterRoutes(client, api.context, api.largeEvents, bodyReader, api.responses, node.replayPermits)
                .mount(router);
        new GroupRoutes(client, api.context, bodyReader, options.clock(), node.workerRouter()).mount(router);
        router.onShutdown(node.startWorkerPools(client, api.context)::stop);
        new WorkerRoutes(api.context, node.workerRouter(), api.auth, bodyReader, api.largeEvents).mount(router);
        new TableRoutes(client, api.context, bodyReader, api.responses, api.reader.watches(), options).mount(router);
        ApiSpecRoutes.mount(router);
        api.scheduleTick(vertx);
        return api;
    }

    /**
     * Uses a one-shot timer for each tick. After a process pause, a periodic timer would fire several times in a row,
     * before any peer could respond.
     */
    private void scheduleTick(Vertx vertx) {
        vertx.setTimer(options.pingMillis(), id -> {
            tick();
            scheduleTick(vertx);
        });
    }

    /**
     * Sends WebSocket peers to other gateways while this node cannot reach a segment store that they can. A peer could not tell
     * such a stall from backpressure, because the gateway keeps responding. Must be called on the event loop.
     *
     * @param condition must not block
     */
    public void redirectSocketsWhile(BooleanSupplier condition) {
        hasBrokenLink = condition;
        vertx().setPeriodic(LINK_CHECK_MILLIS, id -> {
            if (condition.getAsBoolean()) {
                List.copyOf(sessions).forEach(SocketSession::redirect);
            }
        });
    }

    /** Called once per ping interval. */
    void tick() {
        producers.tick();
        List.copyOf(sessions).forEach(SocketSession::tick);
    }

    /** Closes all WebSockets, after a short wait for the responses to their requests in flight, and then the feeds. */
    private Future<?> shutDown() {
        isShuttingDown = true;
        List<SocketSession> open = List.copyOf(sessions);
        open.forEach(SocketSession::shutDown);
        return Future.join(open.stream().map(SocketSession::closed).toList())
                .timeout(SHUTDOWN_GRACE_MILLIS, TimeUnit.MILLISECONDS)
                .otherwise(timeout -> {
                    open.forEach(SocketSession::sendCloseFrame);
                    return null;
                })
                .andThen(closed -> reader.close());
    }

    private void upgrade(RoutingContext request) {
        if (!"websocket".equalsIgnoreCase(request.request().getHeader("Upgrade"))) {
            throw new ProblemException(426, "this path requires a WebSocket upgrade");
        }
        Channel channel = Channels.of(request.request().connection());
        Principal principal = HttpAuthHandler.principalOf(request);
        long heartbeatMillis = HeartbeatParameter.intervalMillis(request);
        preferCurrentProtocols(request.request().headers());
        request.request().toWebSocket().onSuccess(socket -> startSession(socket, channel, principal, heartbeatMillis));
    }

    /** The handshake selects the first offer that the server accepts, which includes the retired subprotocols. */
    private static void preferCurrentProtocols(MultiMap headers) {
        String offers = headers.get(SUBPROTOCOL_HEADER);
        if (offers != null) {
            headers.set(
                    SUBPROTOCOL_HEADER,
                    Arrays.stream(offers.split(","))
                            .map(String::trim)
                            .sorted(Comparator.comparing(SocketFormat::isRetired))
                            .collect(Collectors.joining(",")));
        }
    }

    private void startSession(ServerWebSocket socket, Channel channel, Principal principal, long heartbeatMillis) {
        SocketSession session = new SocketSession(socket, channel, this, principal);
        sessions.add(session);
        session.closed().onComplete(closed -> sessions.remove(session));
        session.start(heartbeatMillis);
        if (isShuttingDown) {
            session.shutDown();
        } else if (hasBrokenLink.getAsBoolean()) {
            session.redirect();
        }
    }

    @Override
    public Vertx vertx() {
        return context.owner();
    }

    @Override
    public DataOptions options() {
        return options;
    }

    @Override
    public ByteBudget receiveBudget() {
        return receiveBudget;
    }

    @Override
    public RequestAdmission admission() {
        return admission;
    }

    @Override
    public LoopWorkLimiter work() {
        return work;
    }

    @Override
    public MemoryLimiter state() {
        return state;
    }

    @Override
    public HttpAuthHandler auth() {
        return auth;
    }

    @Override
    public SocketSubscriptionHandler newSubscriptionHandler(SocketPeer peer, SocketAccessFilter access) {
        return new SocketSubscriptionHandler(peer, access, reader, memberships);
    }

    @Override
    public SocketPublishHandler newPublishHandler(SocketPeer peer, SocketAccessFilter access) {
        return new SocketPublishHandler(peer, access, context, publisher, producers, budget, state);
    }
}
