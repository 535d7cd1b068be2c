/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.platform.LogLimiter;
import io.headrace.verticles.net.ConnectionLimiter;
import io.headrace.verticles.quota.OwnerMonitor;
import io.headrace.verticles.vertx.Channels;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.vertx.core.Future;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.common.GrpcHeaderNames;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.MessageSizeOverflowException;
import io.vertx.grpc.server.GrpcServerRequest;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages connections to the controller listener: limits their number, and rejects or disconnects peers that send
 * invalid input. Violations are logged with rate limiting.
 */
final class ControlConnectionManager {
    private static final int LOG_LINES_PER_INTERVAL = 20;

    /** Grace period for the final responses to reach the peer. */
    private static final long SHUTDOWN_GRACE_MILLIS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(ControlConnectionManager.class);

    private final ConnectionLimiter limit;
    private final InFlightCallLimiter calls;
    private final CallScheduler scheduler;
    private final ConnectionReadScheduler reads = new ConnectionReadScheduler();
    private final int idleSeconds;
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);

    ControlConnectionManager(ControlOptions options, CallScheduler scheduler) {
        this.limit = new ConnectionLimiter("controller", options.maxConnections());
        this.calls = new InFlightCallLimiter(options.callBytes());
        this.scheduler = scheduler;
        this.idleSeconds = options.idleSeconds();
    }

    void registerWith(OwnerMonitor owners) {
        calls.registerWith(owners);
    }

    /** Returns the connection limiter of this listener. */
    ConnectionLimiter limit() {
        return limit;
    }

    /** Sets up a new connection before any request is read from it. */
    void accept(HttpConnection connection) {
        limit.register(Channels.of(connection));
        Channels.setIdleTimeout(connection, idleSeconds);
        Channels.copyInput(connection);

        scheduler.register(Channels.of(connection));
        boolean isHttp2 = AuthorityHeaderRewriter.keepFirstEntry(connection);
        connection.exceptionHandler(cause -> logFailure(connection, isHttp2, cause));
        Http2ConnectionHandler http2 = Channels.of(connection).pipeline().get(Http2ConnectionHandler.class);
        if (http2 != null) {
            reads.register(Channels.of(connection));
            calls.track(Channels.of(connection), http2, reason -> onCallLimitExceeded(connection, http2, reason));
        }
    }

    private void onCallLimitExceeded(HttpConnection connection, Http2ConnectionHandler http2, String reason) {
        log.warn("Closed connection from {}: {}", connection.remoteAddress(), reason);
        Channel channel = Channels.of(connection);
        // Defer the close until the rest of the current read has been processed.
        channel.eventLoop().execute(() -> {
            ChannelHandlerContext context = channel.pipeline().context(http2);
            if (context != null) {
                var unused = http2.goAway(
                        context,
                        http2.connection().remote().lastStreamCreated(),
                        Http2Error.ENHANCE_YOUR_CALM.code(),
                        ByteBufUtil.writeUtf8(context.alloc(), reason),
                        context.newPromise());
                context.flush();
            }
            Channels.abort(channel);
        });
    }

    /**
     * Logs a connection failure. Vert.x closes the connection on HTTP/2 protocol errors; a disconnect by the peer is
     * not an error.
     */
    private void logFailure(HttpConnection connection, boolean isHttp2, Throwable cause) {
        if (isHttp2 && !(cause instanceof IOException)) {
            log.warn("Closed connection from {}: {}", connection.remoteAddress(), String.valueOf(cause.getMessage()));
        } else {
            LOG.debug("Error on connection from {}: {}", connection.remoteAddress(), cause.toString());
        }
    }

    /** Rejects input that is neither HTTP/1 nor an HTTP/2 preface. */
    void rejectNonHttp(HttpServerRequest request) {
        Throwable cause = request.decoderResult().cause();
        respondAndClose(request, 400, "invalid HTTP request" + (cause == null ? "" : ": " + cause.getMessage()));
    }

    /**
     * Rejects a non-gRPC HTTP request. HTTP/2 connections stay open, because some clients, including the JDK's, discard
     * a response if the connection closes immediately after it.
     */
    void rejectNonGrpc(HttpServerRequest request) {
        String reason =
                "this is the gRPC port of a Headrace controller; connect with a Pravega client" + " (tcp://host:port)";
        if (request.version() == HttpVersion.HTTP_2) {
            log.warn("Rejected request from {}: {}", request.remoteAddress(), reason);
            var unused = respond(request.response().setStatusCode(415), reason);
        } else {
            respondAndClose(request, 415, reason);
        }
    }

    /** Rejects a call with compressed messages, which clients send only if configured to. The connection stays open. */
    void rejectCompressed(HttpServerRequest request) {
        String reason = "compressed messages are not supported";
        log.warn("Rejected call from {}: {}", request.remoteAddress(), reason);
        var unused = request.response()
                .putHeader(HttpHeaders.CONTENT_TYPE, "application/grpc")
                .putHeader(GrpcHeaderNames.GRPC_STATUS, GrpcStatus.UNIMPLEMENTED.toString())
                .putHeader(GrpcHeaderNames.GRPC_MESSAGE, reason)
                .putHeader(GrpcHeaderNames.GRPC_ACCEPT_ENCODING, ControlVerticle.IDENTITY)
                .end();
    }

    private void respondAndClose(HttpServerRequest request, int status, String reason) {
        log.warn("Closed connection from {}: {}", request.remoteAddress(), reason);
        respond(request.response().setStatusCode(status).putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE), reason)
                .onComplete(done -> shutdown(request.connection()));
    }

    private static Future<Void> respond(HttpServerResponse response, String reason) {
        return response.putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
                .end(reason + "\n");
    }

    /**
     * Rejects a message that is oversized or of the wrong type. An oversized message also closes the connection,
     * because the rest of it would still arrive.
     */
    void rejectInvalidMessage(String procedure, GrpcServerRequest<?, ?> call, Exception cause) {
        HttpConnection connection = call.connection();
        if (cause instanceof MessageSizeOverflowException overflow) {
            String reason = "message size of " + overflow.messageSize() + " bytes exceeds the limit of "
                    + ControlVerticle.MAX_MESSAGE_BYTES;
            log.warn("Closed connection from {}: {} (procedure {})", connection.remoteAddress(), reason, procedure);
            call.response()
                    .status(GrpcStatus.RESOURCE_EXHAUSTED)
                    .statusMessage(reason)
                    .end()
                    .onComplete(done -> shutdown(connection));
        } else {
            log.warn("Rejected message from {}: not a valid {} request", connection.remoteAddress(), procedure);
            call.response().cancel();
        }
    }

    /** Closes a connection once its final responses have had time to arrive, so that the client can try another node. */
    static void closeAfterGracePeriod(Channel channel) {
        var unused = channel.eventLoop()
                .schedule(() -> Channels.abort(channel), SHUTDOWN_GRACE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static void shutdown(HttpConnection connection) {
        var unused = connection.shutdown(SHUTDOWN_GRACE_MILLIS, TimeUnit.MILLISECONDS);
    }
}
