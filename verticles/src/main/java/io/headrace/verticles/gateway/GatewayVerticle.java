/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.net.ClientAddressResolver;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.net.ListenerTls;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Serves HTTP and WebSocket connections. The instances of a node share one port, and each has its own event loop and router. */
public final class GatewayVerticle extends VerticleBase {
    /**
     * Size limit for the request line, and for all headers combined. Either may contain a stream position, which takes
     * about 6 characters per segment, or 150 in the previous format. A browser never reconnects after its Last-Event-ID is rejected.
     */
    private static final int MAX_HEADER_BYTES = 64 << 10;

    /** The part of the heap for large request heads and pipelined requests. */
    private static final long MAX_HEAD_MEMORY_BYTES = Runtime.getRuntime().maxMemory() / 8;

    /**
     * Exceeds the writer's per-event timeout, so that the client still receives the error. A proxy must close idle
     * connections sooner, or it may send a request on one that is closing.
     */
    public static final int IDLE_TIMEOUT_SECONDS = 90;

    /**
     * Limit on unsent bytes across all connections, above which stalled clients are disconnected. Large events are
     * limited separately, to half of this value.
     */
    private static final long MAX_UNSENT_BYTES = 128L << 20;

    /** Vert.x gives all servers with the same negative port one ephemeral port. With 0, each would get its own. */
    private static final int SHARED_EPHEMERAL_PORT = -1;

    /**
     * The listener that the instances share.
     *
     * @param port the port, or 0 for an ephemeral one
     * @param instances the number of instances, which divide the memory limits equally
     * @param maxMessageBytes the maximum size of a WebSocket message
     */
    public record SharedListener(
            String host,
            int port,
            int instances,
            int maxMessageBytes,
            ListenerTls tls,
            ConnectionLimiter connections,
            ClientAddressResolver addresses,
            CorsPolicy cors) {}

    private final SharedListener listener;
    private final Supplier<ApiRouter> routerFactory;
    private final ByteBudget unsentBudget;
    private final UnsentBytesLimiter unsent;
    private final ByteBudget heads;
    private @Nullable ApiRouter router;
    private volatile int port;

    /** @param routerFactory called once, on this instance's event loop */
    public GatewayVerticle(SharedListener listener, Supplier<ApiRouter> routerFactory) {
        this.listener = listener;
        this.routerFactory = routerFactory;
        this.unsentBudget = new ByteBudget(MAX_UNSENT_BYTES / listener.instances());
        this.unsent = new UnsentBytesLimiter(unsentBudget);
        this.heads = new ByteBudget(MAX_HEAD_MEMORY_BYTES / listener.instances());
    }

    @Override
    public Future<?> start() {
        ApiRouter routes = routerFactory.get();
        router = routes;
        routes.owners().register("unsent HTTP data", unsentBudget);
        routes.owners().register("request headers", heads);
        return vertx.createHttpServer(listener.tls().configure(serverOptions()))
                .connectionHandler(this::accept)
                .invalidRequestHandler(request -> {
                    listener.cors().addHeaders(request);
                    HttpServerRequest.DEFAULT_INVALID_REQUEST_HANDLER.handle(request);
                })
                .requestHandler(request -> handle(request, routes))
                .listen(listener.port() == 0 ? SHARED_EPHEMERAL_PORT : listener.port(), listener.host())
                .map(server -> {
                    listener.tls().register(server::updateSSLOptions);
                    port = server.actualPort();
                    return server;
                });
    }

    /** Tells WebSocket peers to reconnect. Vert.x closes the remaining connections afterwards. */
    @Override
    public Future<?> stop() {
        return router == null ? Future.succeededFuture() : router.shutDown();
    }

    /** Returns the bound port. Available only after deployment. */
    public int port() {
        return port;
    }

    private HttpServerOptions serverOptions() {
        return new HttpServerOptions()
                // With HTTP/2, a connection would not be counted until its first bytes reveal the protocol version.
                .setHttp2ClearTextEnabled(false)
                .setIdleTimeout(IDLE_TIMEOUT_SECONDS)
                .setMaxHeaderSize(MAX_HEADER_BYTES)
                .setMaxInitialLineLength(MAX_HEADER_BYTES)
                .setWebSocketSubProtocols(SocketFormat.subProtocols())
                // Compression would keep zlib state per connection outside all budgets, compress a shared event once
                // per subscriber, and let a small message expand beyond the limit.
                .setPerMessageWebSocketCompressionSupported(false)
                .setPerFrameWebSocketCompressionSupported(false)
                // Some clients send each message as a single frame, regardless of size.
                .setMaxWebSocketFrameSize(listener.maxMessageBytes())
                .setMaxWebSocketMessageSize(listener.maxMessageBytes());
    }

    private void accept(HttpConnection connection) {
        listener.connections().register(Channels.of(connection));
        Channels.limitReadBatch(connection);
        Channels.copyInput(connection);
        RequestHeadLimiter.install(Channels.of(connection), heads);
        unsent.register(Channels.of(connection));
    }

    private void handle(HttpServerRequest request, ApiRouter routes) {
        Channel channel = Channels.of(request.connection());
        boolean isFromProxy = listener.addresses().onRequest(request);
        String address = ClientAddressResolver.addressOf(channel);
        if (isFromProxy) {
            listener.connections().reuse(channel, address);
        }
        listener.cors().addHeaders(request);
        if (!RequestHeadLimiter.tryStart(channel, BudgetOwner.ofAddress(address))) {
            request.response()
                    .putHeader(HttpHeaders.RETRY_AFTER, "5")
                    .putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
            HttpResponses.problem(
                    request,
                    503,
                    "the request headers from " + address + " exceed their share of " + heads.limit()
                            + " bytes; close unused connections, or retry in a few seconds");
            // A graceful close would wait for a peer that does not read.
            channel.eventLoop().execute(() -> Channels.abort(channel));
            return;
        }
        try {
            request.params();
        } catch (IllegalArgumentException e) {
            // The exception quotes the URL, which may contain a ticket, so it must not reach a handler that logs it.
            HttpResponses.problem(request, 400, "cannot decode the query string; check its percent-encoding");
            return;
        }
        routes.handle(request);
    }
}
