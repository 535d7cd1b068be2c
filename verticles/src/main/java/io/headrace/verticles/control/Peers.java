/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.net.Channels;
import io.headrace.verticles.net.ConnectionLimit;
import io.headrace.verticles.net.LogLimiter;
import io.headrace.verticles.net.UnsentBytes;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.vertx.core.Future;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.grpc.common.GrpcHeaderNames;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.InvalidMessageException;
import io.vertx.grpc.common.MessageSizeOverflowException;
import io.vertx.grpc.server.GrpcServerRequest;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the connections of the control face: limits their number, and closes or refuses what no client would send.
 * Each such case is logged, at a limited rate.
 */
final class Peers {
    private static final int LOG_LINES_PER_INTERVAL = 20;

    /** Time for the last answers to reach the peer. */
    private static final long LAST_ANSWERS_MILLIS = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(Peers.class);

    private final ConnectionLimit limit;
    private final CallsInFlight calls;
    private final UnsentBytes unsent;
    private final int idleSeconds;
    private final LogLimiter log = new LogLimiter(LOG, LOG_LINES_PER_INTERVAL);

    Peers(ControlOptions options) {
        this.limit = new ConnectionLimit("controller", options.connections());
        this.calls = new CallsInFlight(options.callBytes(), options.connections());
        this.unsent = new UnsentBytes(new ByteBudget(options.callBytes()));
        this.idleSeconds = options.idleSeconds();
    }

    /** Counts all connections of the port. */
    ConnectionLimit limit() {
        return limit;
    }

    /** Called when a connection has been made, before any request is read from it. */
    void accept(HttpConnection connection) {
        if (!limit.tryReserve(connection.remoteAddress())) {
            var unused = connection.close();
            return;
        }
        connection.closeHandler(nothing -> limit.release());
        Channels.setIdleTimeout(connection, idleSeconds);
        Channels.copyInput(connection);
        unsent.watch(Channels.of(connection));
        boolean isHttp2 = Authorities.takeFirst(connection);
        connection.exceptionHandler(cause -> failed(connection, isHttp2, cause));
        Http2ConnectionHandler http2 = Channels.of(connection).pipeline().get(Http2ConnectionHandler.class);
        if (http2 != null) {
            calls.watch(http2, bytes -> tooManyCalls(connection, bytes));
        }
    }

    private void tooManyCalls(HttpConnection connection, long bytes) {
        log.warn(
                "closed the connection from {}: its unfinished calls have {} bytes, more than there is room for",
                connection.remoteAddress(),
                bytes);
        Channel channel = Channels.of(connection);
        // After the rest of what was just read has been handled.
        channel.eventLoop().execute(() -> Channels.abort(channel));
    }

    /**
     * Logs why a connection has failed. Vert.x closes one on which HTTP/2 is broken; a peer that has gone is not an
     * error.
     */
    private void failed(HttpConnection connection, boolean isHttp2, Throwable cause) {
        if (isHttp2 && !(cause instanceof IOException)) {
            log.warn(
                    "closed the connection from {}: {}",
                    connection.remoteAddress(),
                    String.valueOf(cause.getMessage()));
        } else {
            LOG.debug("connection from {}: {}", connection.remoteAddress(), cause.toString());
        }
    }

    /** Refuses data that is not HTTP/1 and does not begin like HTTP/2. */
    void notHttp(HttpServerRequest request) {
        Throwable cause = request.decoderResult().cause();
        answerAndClose(request, 400, "it is not HTTP" + (cause == null ? "" : ": " + cause.getMessage()));
    }

    /**
     * Refuses an HTTP request that is not gRPC. Over HTTP/2 the connection stays open: some clients, such as that of
     * Java, drop an answer that they have received if the connection ends right behind it.
     */
    void notGrpc(HttpServerRequest request) {
        String reason =
                "this is the gRPC port of a Headrace controller; point a Pravega client at it (tcp://host:port)";
        if (request.version() == HttpVersion.HTTP_2) {
            log.warn("refused a request from {}: {}", request.remoteAddress(), reason);
            var unused = answer(request.response().setStatusCode(415), reason);
        } else {
            answerAndClose(request, 415, reason);
        }
    }

    /**
     * Refuses a call with compressed messages, which clients send only when they are told to. The connection stays
     * open.
     */
    void compressed(HttpServerRequest request) {
        String reason = "compressed messages are not accepted";
        log.warn("refused a call from {}: {}", request.remoteAddress(), reason);
        var unused = request.response()
                .putHeader(HttpHeaders.CONTENT_TYPE, "application/grpc")
                .putHeader(GrpcHeaderNames.GRPC_STATUS, GrpcStatus.UNIMPLEMENTED.toString())
                .putHeader(GrpcHeaderNames.GRPC_MESSAGE, reason)
                .putHeader(GrpcHeaderNames.GRPC_ACCEPT_ENCODING, ControlVerticle.IDENTITY)
                .end();
    }

    private void answerAndClose(HttpServerRequest request, int status, String reason) {
        log.warn("closed the connection from {}: {}", request.remoteAddress(), reason);
        answer(request.response().setStatusCode(status).putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE), reason)
                .onComplete(done -> end(request.connection()));
    }

    private static Future<Void> answer(HttpServerResponse response, String reason) {
        return response.putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
                .end(reason + "\n");
    }

    /**
     * Refuses a message that is too large or not of the expected type. One that is too large also ends the connection,
     * because the rest of it would still arrive.
     */
    void invalid(String procedure, GrpcServerRequest<?, ?> call, InvalidMessageException cause) {
        HttpConnection connection = call.connection();
        if (cause instanceof MessageSizeOverflowException large) {
            String reason =
                    "a message has " + large.messageSize() + " bytes, more than " + ControlVerticle.MESSAGE_BYTES_MAX;
            log.warn("closed the connection from {}: {}, to {}", connection.remoteAddress(), reason, procedure);
            call.response()
                    .status(GrpcStatus.RESOURCE_EXHAUSTED)
                    .statusMessage(reason)
                    .end()
                    .onComplete(done -> end(connection));
        } else {
            log.warn("refused a message from {}: it is no request to {}", connection.remoteAddress(), procedure);
            call.response().cancel();
        }
    }

    private static void end(HttpConnection connection) {
        var unused = connection.shutdown(LAST_ANSWERS_MILLIS, TimeUnit.MILLISECONDS);
    }
}
