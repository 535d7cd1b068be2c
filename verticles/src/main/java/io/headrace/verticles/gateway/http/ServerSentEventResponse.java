/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.PeerSubscription;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.ProblemException;
import io.headrace.verticles.gateway.HeartbeatParameter;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A response of server-sent events, with its keep-alives and its last event. After an error, that has type {@code failed},
 * because {@code EventSource} uses {@code error} for connection loss.
 *
 * <p>When a response ends, an {@code EventSource} reconnects with its last ID until it receives a status such as 204.
 * The last event therefore has the ID {@code end}, unless a retry may succeed.
 */
abstract class ServerSentEventResponse {
    private static final String CONTENT_TYPE = "text/event-stream";
    private static final String END_ID = "end";

    /** The response starts after this time even if the data is unavailable, well before the request would time out. */
    private static final long MAX_START_MILLIS = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(ServerSentEventResponse.class);

    private final RoutingContext request;
    private final HttpServerResponse response;

    ServerSentEventResponse(RoutingContext request) {
        this.request = request;
        this.response = request.response();
    }

    static boolean isRequested(RoutingContext request) {
        String accept = request.request().getHeader("Accept");
        return accept != null && accept.contains(CONTENT_TYPE);
    }

    /** Returns the ID at which the peer resumes, or an empty string. */
    static String lastEventId(RoutingContext request) {
        return Objects.requireNonNullElse(request.request().getHeader("Last-Event-ID"), "");
    }

    /** Responds to a peer that has already received the last event. Returns whether there is nothing more to send. */
    static boolean endIfFinished(RoutingContext request) {
        if (lastEventId(request).equals(END_ID)) {
            request.response().setStatusCode(204).end();
            return true;
        }
        return request.response().closed();
    }

    /** Starts the keep-alives, and ties a subscription to the backpressure and lifetime of this response. */
    final void bind(PeerSubscription subscription, long pingMillis) {
        // First, so that an invalid parameter also frees the subscription.
        request.addEndHandler(ended -> subscription.cancel());
        long heartbeatMillis = HeartbeatParameter.intervalMillis(request);
        long timer = heartbeatMillis == 0
                ? request.vertx().setPeriodic(pingMillis, id -> sendKeepAlive(":\n\n"))
                : request.vertx().setPeriodic(heartbeatMillis, id -> sendKeepAlive("event: heartbeat\ndata: {}\n\n"));
        long startTimer = request.vertx().setTimer(MAX_START_MILLIS, id -> startResponse());
        response.drainHandler(nothing -> subscription.pump());
        request.addEndHandler(ended -> {
            request.vertx().cancelTimer(timer);
            request.vertx().cancelTimer(startTimer);
        });
        subscription.permit(Long.MAX_VALUE);
    }

    /** Sends text after all earlier events. */
    void send(String text) {
        var unused = write(Buffer.buffer(text));
    }

    /** The future succeeds when the bytes have been written or the connection has closed. */
    final Future<Void> write(Buffer bytes) {
        return bytes.length() == 0 || isClosed()
                ? Future.succeededFuture()
                : UnsentBytesLimiter.trackWrite(channel(), bytes.length(), response.write(bytes))
                        .otherwiseEmpty();
    }

    private void sendKeepAlive(String text) {
        if (response.headWritten() && !isFull()) {
            send(text);
        }
    }

    /** Commits to status 200, because an {@code EventSource} does not reconnect after any other. */
    final void startResponse() {
        if (response.headWritten() || isClosed()) {
            return;
        }
        response.setChunked(true)
                .putHeader("Content-Type", CONTENT_TYPE)
                // Compressing proxies would buffer the events.
                .putHeader("Cache-Control", "no-store, no-transform")
                // By default, nginx buffers several kilobytes before forwarding.
                .putHeader("X-Accel-Buffering", "no");
        var unused = response.writeHead();
    }

    public final Channel channel() {
        return Channels.of(request.request().connection());
    }

    private boolean isClosed() {
        return response.ended() || response.closed();
    }

    public final boolean isFull() {
        return isClosed() || response.writeQueueFull();
    }

    public final Future<Void> awaitQuota() {
        return QuotaManager.awaitOutbound(channel());
    }

    public final void onFailure(Throwable cause) {
        int status = 500;
        String detail = "internal error";
        if (HttpErrorMapper.map(cause) instanceof ProblemException problem) {
            status = problem.status();
            detail = String.valueOf(problem.getMessage());
        } else {
            LOG.error("{}", request.request().path(), cause);
        }
        if (status < 500 && !response.headWritten()) {
            request.fail(HttpErrorMapper.map(cause));
            return;
        }
        startResponse();
        sendLastEvent("failed", new JsonObject().put("status", status).put("detail", detail), status < 500);
    }

    /** @param isFinal whether reconnecting would only produce the same event again */
    final void sendLastEvent(String type, JsonObject data, boolean isFinal) {
        String id = isFinal ? "id: " + END_ID + "\n" : "";
        send(id + "event: " + type + "\ndata: " + data.encode() + "\n\n");
        if (!isClosed()) {
            var unused = response.end();
        }
    }
}
