/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.verticles.net.LoopWorkLimiter;
import io.headrace.verticles.vertx.Channels;
import io.headrace.verticles.vertx.Sockets;
import io.headrace.verticles.vertx.VertxInternals;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Accepts wire protocol connections. Multiple instances share one port, and each serves its connections on its own
 * event loop.
 */
public final class WireVerticle extends VerticleBase {
    private static final int BACKLOG = 1024;
    private static final int SEND_BUFFER_BYTES = 1 << 20;

    private static final long TICK_MILLIS = 100;

    private final WireNode node;
    private final Set<WireConnection> connections = new HashSet<>();
    private final LoopWorkLimiter work = new LoopWorkLimiter(task -> VertxInternals.runAfterPoll(context, task));
    private volatile int port;

    public WireVerticle(WireNode node) {
        this.node = node;
    }

    @Override
    public Future<?> start() {
        // Leave the receive buffer size unset: the kernel tunes it better, and Vert.x would allocate that size for
        // every read.
        NetServer server = vertx.createNetServer(node.tls()
                .configure(new NetServerOptions()
                        .setTcpNoDelay(true)
                        .setTcpKeepAlive(true)
                        .setSendBufferSize(SEND_BUFFER_BYTES)
                        .setAcceptBacklog(BACKLOG)));
        node.tls().register(server::updateSSLOptions);
        vertx.setPeriodic(TICK_MILLIS, timer -> tick());
        return server.connectHandler(this::accept)
                .listen(node.listeningPort(), node.options().host())
                .onSuccess(listening -> port = listening.actualPort());
    }

    /** Prepares the connections for shutdown. Vert.x closes them afterwards. */
    @Override
    public Future<?> stop() {
        connections.forEach(WireConnection::prepareForShutdown);
        return Future.succeededFuture();
    }

    private void accept(NetSocket socket) {
        node.limit().register(Channels.of(socket));
        Sockets.shortenKeepAlive(socket);
        WireConnection connection = new WireConnection(node, context, socket, work, connections::remove);
        connections.add(connection);
        connection.start();
    }

    private void tick() {
        node.quotas().refill();
        long now = System.nanoTime();
        // Iterate over a copy, because closing a connection removes it from the set.
        List.copyOf(connections).forEach(connection -> connection.tick(now));
    }

    /** Returns the bound port. Available only after deployment. */
    public int port() {
        return port;
    }
}
