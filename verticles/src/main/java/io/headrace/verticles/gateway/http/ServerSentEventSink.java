/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.client.Event;
import io.headrace.formats.EventEncoding;
import io.headrace.formats.EventJson;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadRequest;
import io.headrace.formats.StreamCursor;
import io.headrace.verticles.gateway.HeartbeatParameter;
import io.headrace.verticles.gateway.QueryParameters;
import io.headrace.verticles.gateway.feed.FeedEvent;
import io.headrace.verticles.gateway.feed.FeedSink;
import io.headrace.verticles.gateway.feed.FeedSubscription;
import io.headrace.verticles.gateway.read.GatewayReader;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams events as server-sent events to a browser's {@code EventSource}. The event ID is the position, so the browser
 * resumes automatically after a disconnect. Events that are binary or contain a carriage return, which the format
 * cannot represent, have type {@code base64}. A peer that starts at the tail or at a stream cut first receives a
 * {@code subscribed} event with that cut. The last event has type {@code ended} if the stream is sealed, or
 * {@code failed} on errors ({@code EventSource} uses {@code error} for connection loss).
 *
 * <p>When a response ends, an {@code EventSource} reconnects with its last ID until it receives a status such as 204.
 * The last event therefore has the ID {@code end}, unless a retry may succeed.
 */
final class ServerSentEventSink implements FeedSink {
    static final String CONTENT_TYPE = "text/event-stream";

    /** The event ID that marks the end of the stream. */
    private static final String END_ID = "end";

    private static final Logger LOG = LoggerFactory.getLogger(ServerSentEventSink.class);

    /** With batched positions, one event's share of an ID is about this many segments. */
    private static final int SEGMENTS_PER_EVENT = 4;

    /** The response starts after this time even if the stream is unavailable, well before the request would time out. */
    private static final long MAX_START_MILLIS = 10_000;

    private final RoutingContext request;
    private final HttpServerResponse response;
    private final GatewayReader reader;
    private final boolean reportsStart;
    private final boolean wantsCaughtUp;
    private final boolean isFiltered;
    private final boolean batchesPositions;
    private final EventEncoding encoding;
    private Buffer batch = Buffer.buffer(0);
    private int eventsWithoutId;

    /** @throws ProblemException if a query parameter is invalid */
    ServerSentEventSink(RoutingContext request, ReadRequest read, GatewayReader reader) {
        this.request = request;
        this.response = request.response();
        this.reader = reader;
        this.reportsStart = read.reportsStart();
        this.wantsCaughtUp = read.wantsCaughtUp();
        this.isFiltered = !read.filter().acceptsAll();
        this.batchesPositions = EventRoutes.batchesPositions(request);
        this.encoding = EventRoutes.usesEnvelope(request) ? EventEncoding.SSE_ENVELOPE : EventEncoding.SSE_VALUE;
    }

    static void start(RoutingContext request, GatewayReader reader, long pingMillis) {
        String lastEventId = request.request().getHeader("Last-Event-ID");
        if (END_ID.equals(lastEventId)) {
            request.response().setStatusCode(204).end();
            return;
        }
        if (request.response().closed()) {
            return;
        }
        ReadRequest read = EventRoutes.readRequest(
                request,
                lastEventId == null || lastEventId.isEmpty()
                        ? QueryParameters.get(request, ReadRequest.FROM, "latest")
                        : lastEventId);
        ServerSentEventSink sink = new ServerSentEventSink(request, read, reader);
        long heartbeatMillis = HeartbeatParameter.intervalMillis(request);
        FeedSubscription subscription = reader.create(read, sink);
        long timer = heartbeatMillis == 0
                ? request.vertx().setPeriodic(pingMillis, id -> sink.sendKeepAlive(":\n\n"))
                : request.vertx()
                        .setPeriodic(heartbeatMillis, id -> sink.sendKeepAlive("event: heartbeat\ndata: {}\n\n"));
        long startTimer = request.vertx().setTimer(MAX_START_MILLIS, id -> sink.startResponse());
        request.response().drainHandler(nothing -> subscription.pump());
        request.addEndHandler(ended -> {
            request.vertx().cancelTimer(timer);
            request.vertx().cancelTimer(startTimer);
            subscription.cancel();
        });
        subscription.permit(Long.MAX_VALUE);
        var unused = reader.start(read, subscription);
    }

    private void sendKeepAlive(String text) {
        if (response.headWritten() && !isFull()) {
            send(text);
        }
    }

    /** Commits to status 200, because an {@code EventSource} does not reconnect after any other. */
    private void startResponse() {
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

    @Override
    public void onSubscribed(@Nullable StreamCursor start) {
        startResponse();
        send(start != null && reportsStart ? notice("subscribed", start.toString()) : ":\n\n");
    }

    /** Some browsers ignore an ID without data. */
    private static String notice(String type, String id) {
        return "id: " + id + "\nevent: " + type + "\ndata: {}\n\n";
    }

    @Override
    public int add(FeedEvent event, StreamCursor after) {
        int before = batch.length();
        if (!batchesPositions || ++eventsWithoutId * SEGMENTS_PER_EVENT >= after.size()) {
            eventsWithoutId = 0;
            batch.appendString("id: " + after + "\n");
        }
        return batch.appendBytes(event.encoded(encoding)).length() - before;
    }

    @Override
    public void addPosition(StreamCursor position) {
        if (isFiltered) {
            batch.appendString(notice(EventJson.POSITION, position.toString()));
        }
    }

    @Override
    public Future<Void> flush() {
        Buffer bytes = batch;
        batch = Buffer.buffer(0);
        return bytes.length() == 0 || isClosed()
                ? Future.succeededFuture()
                : UnsentBytesLimiter.trackWrite(channel(), bytes.length(), response.write(bytes))
                        .otherwiseEmpty();
    }

    private void send(String text) {
        batch.appendString(text);
        var unused = flush();
    }

    private Channel channel() {
        return Channels.of(request.request().connection());
    }

    private boolean isClosed() {
        return response.ended() || response.closed();
    }

    @Override
    public boolean isFull() {
        return isClosed() || response.writeQueueFull();
    }

    @Override
    public Future<Void> awaitQuota() {
        return QuotaManager.awaitOutbound(channel());
    }

    @Override
    public Future<Void> fetch(
            Event<byte[]> event, BooleanSupplier isWanted, Function<Event<byte[]>, Future<Void>> delivery) {
        return reader.largeEvents().deliver(channel(), event, isWanted, delivery);
    }

    @Override
    public void onCaughtUp(StreamCursor position) {
        if (wantsCaughtUp) {
            send(notice(ReadRequest.CAUGHT_UP, position.toString()));
        }
    }

    @Override
    public void onEnd() {
        sendLastEvent("ended", new JsonObject(), true);
    }

    @Override
    public void onFailure(Throwable cause) {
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
    private void sendLastEvent(String type, JsonObject data, boolean isFinal) {
        String id = isFinal ? "id: " + END_ID + "\n" : "";
        send(id + "event: " + type + "\ndata: " + data.encode() + "\n\n");
        if (!isClosed()) {
            var unused = response.end();
        }
    }
}
