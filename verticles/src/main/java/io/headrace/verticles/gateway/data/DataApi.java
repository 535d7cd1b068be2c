/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.HeadraceClient;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.Principal;
import io.headrace.verticles.gateway.Login;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.SocketFormat;
import io.headrace.verticles.net.Channels;
import io.headrace.verticles.net.UnsentBytes;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The HTTP data API: {@code POST} and {@code GET} (also as server-sent events) on a stream's {@code events}, and
 * WebSockets on {@code /v1/socket}. Also serves stream segments, reader groups, key-value tables and the API
 * specifications. Must be used by a single HTTP server on a single event loop.
 */
public final class DataApi {
    /** The supported WebSocket subprotocols. */
    public static final List<String> SUB_PROTOCOLS = SocketFormat.subProtocols();

    private static final String SOCKET = "/v1/socket";

    private final HeadraceClient client;
    private final Context context;
    private final DataOptions options;
    private final Login login;
    private final Publisher publisher;
    private final LargeEvents large;
    private final Producers producers;
    private final Memberships memberships;
    private final ByteBudget budget;

    /**
     * Separate budget for partially received large WebSocket messages, so that slow senders delay only other large
     * messages.
     */
    private final ByteBudget arriving;

    private final Set<SocketSession> sessions = new HashSet<>();

    private DataApi(Context context, HeadraceClient client, DataOptions options, Login login) {
        this.login = login;
        this.client = client;
        this.context = context;
        this.options = options;
        this.publisher = new Publisher(client, context, options.maxBytesInFlight());
        this.large = new LargeEvents(client, context, new UnsentBytes(new ByteBudget(options.maxBytesInFlight())));
        this.producers = new Producers(client, context, options.maxBytesInFlight());
        this.memberships = new Memberships(client, context, large);
        this.budget = new ByteBudget(options.maxBytesInFlight());
        this.arriving = new ByteBudget(options.maxBytesInFlight() / 2);
    }

    /**
     * Registers the routes. Must be called on the HTTP server's event loop, before any route that reads request bodies
     * is added.
     *
     * @param client a client connected to this cluster
     * @param login authenticates and authorizes requests
     * @return the mounted API
     */
    public static DataApi mount(Router router, Vertx vertx, HeadraceClient client, DataOptions options, Login login) {
        DataApi api = new DataApi(vertx.getOrCreateContext(), client, options, login);
        router.route("/v1/*").handler(new Origins(options.origins())::check);
        router.route("/v1/*").handler(PathSegments::check);
        router.get(SOCKET).handler(api::upgrade);
        RequestBody bodies = new RequestBody(api.budget, options.maxMessageBytes());
        new EventRoutes(client, api.publisher, api.large, bodies, options).mount(router);
        new SegmentRoutes(client, api.context).mount(router);
        new StreamChanges(client, api.context, bodies).mount(router);
        new GroupRoutes(client, api.context, bodies).mount(router);
        new TableRoutes(client, api.context, bodies, options.maxBytesInFlight() / 2).mount(router);
        Descriptions.mount(router);
        api.tickLater(vertx);
        return api;
    }

    /**
     * Uses a one-shot timer for each tick. After a process pause, a periodic timer would fire several times in a row,
     * before any peer could respond.
     */
    private void tickLater(Vertx vertx) {
        vertx.setTimer(options.pingMillis(), id -> {
            tick();
            tickLater(vertx);
        });
    }

    /** Called once per ping interval. */
    void tick() {
        producers.tick();
        memberships.tick();
        List.copyOf(sessions).forEach(SocketSession::tick);
    }

    private void upgrade(RoutingContext request) {
        if (!"websocket".equalsIgnoreCase(request.request().getHeader("Upgrade"))) {
            throw new ProblemException(426, "this path requires a WebSocket upgrade");
        }
        Channel channel = Channels.of(request.request().connection());
        Principal principal = Login.of(request);
        request.request().toWebSocket().onSuccess(socket -> begin(socket, channel, principal));
    }

    private void begin(ServerWebSocket socket, Channel channel, Principal principal) {
        SocketSession session = new SocketSession(socket, channel, this, principal);
        sessions.add(session);
        session.begin(() -> sessions.remove(session));
    }

    DataOptions options() {
        return options;
    }

    ByteBudget arriving() {
        return arriving;
    }

    Login login() {
        return login;
    }

    /** Creates the subscription handler for a connection. */
    SocketReading reading(SocketPeer peer, SocketAccess access) {
        return new SocketReading(peer, access, context, client, large, memberships, options.maxSubscriptions());
    }

    /** Creates the publish handler for a connection. */
    SocketPublishing publishing(SocketPeer peer) {
        return new SocketPublishing(peer, context, publisher, producers, budget);
    }
}
