/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.EventJson;
import io.headrace.verticles.gateway.data.format.ReadPositionFormat;
import io.headrace.verticles.net.UnsentBytesLimiter;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Base64;
import java.util.function.Function;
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
final class ServerSentEventSink implements EventFlow.Sink<String> {
    static final String CONTENT_TYPE = "text/event-stream";

    /** The event ID that marks the end of the stream. */
    private static final String END_ID = "end";

    private static final Logger LOG = LoggerFactory.getLogger(ServerSentEventSink.class);

    private final RoutingContext request;
    private final Function<Event<byte[]>, String> encoder;
    private final HttpServerResponse response;

    /** @throws ProblemException if a query parameter is invalid */
    ServerSentEventSink(RoutingContext request) {
        this.encoder =
                EventRoutes.usesEnvelope(request) ? ServerSentEventSink::encodeEnvelope : ServerSentEventSink::encode;
        this.request = request;
        this.response = request.response();
    }

    static void start(
            RoutingContext request,
            HeadraceClient client,
            LargeEventFetcher largeEvents,
            StreamName stream,
            long pingMillis) {
        String lastEventId = request.request().getHeader("Last-Event-ID");
        if (END_ID.equals(lastEventId)) {
            request.response().setStatusCode(204).end();
            return;
        }
        ReadFrom from = lastEventId == null || lastEventId.isEmpty()
                ? EventRoutes.startPosition(request, stream, "latest")
                : ReadPositionFormat.parse(stream, lastEventId);
        ServerSentEventSink sink = new ServerSentEventSink(request);
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes()).with(EventFlow.DEFAULT_READER_OPTIONS);
        RxFutureAdapter.toFuture(request.vertx().getOrCreateContext(), ReadPositionFormat.resolve(client, stream, from))
                .onFailure(failure -> request.fail(HttpErrorMapper.map(failure)))
                .onSuccess(start -> sink.start(reader.from(start).events(), start, largeEvents, pingMillis));
    }

    void start(Flowable<Event<byte[]>> events, ReadFrom start, LargeEventFetcher largeEvents, long pingMillis) {
        if (response.closed()) {
            return;
        }
        EventFlow<String> flow = new EventFlow<>(request.vertx().getOrCreateContext(), largeEvents, this);
        response.setChunked(true)
                .putHeader("Content-Type", CONTENT_TYPE)
                // Compressing proxies would buffer the events.
                .putHeader("Cache-Control", "no-store, no-transform")
                // By default, nginx buffers several kilobytes before forwarding.
                .putHeader("X-Accel-Buffering", "no");
        long timer = request.vertx().setPeriodic(pingMillis, id -> {
            if (!response.writeQueueFull()) {
                var unused = send(":\n\n");
            }
        });
        response.drainHandler(nothing -> flow.pump());
        request.addEndHandler(ended -> {
            request.vertx().cancelTimer(timer);
            flow.cancel();
        });
        var unused = send(greeting(start));
        flow.permit(Long.MAX_VALUE);
        flow.start(events, encoder);
    }

    /**
     * Returns the initial message, which confirms the connection and reports the starting stream cut. Some browsers
     * ignore an ID without data.
     */
    private static String greeting(ReadFrom start) {
        return start instanceof ReadFrom.Cut cut
                ? "id: " + ReadPositionFormat.format(cut.cut()) + "\nevent: subscribed\ndata: {}\n\n"
                : ":\n\n";
    }

    private static String encodeEnvelope(Event<byte[]> event) {
        JsonObject json = EventJson.of(event);
        return "id: " + json.remove(EventJson.POSITION) + "\ndata: " + json.encode() + "\n\n";
    }

    static String encode(Event<byte[]> event) {
        StringBuilder out = new StringBuilder("id: ").append(ReadPositionFormat.format(event.position()));
        if (event.isTombstone()) {
            return out.append("\nevent: tombstone\ndata: {}\n\n").toString();
        }
        String text = EventJson.decodeUtf8(event.value());
        if (text == null || text.indexOf('\r') >= 0) {
            out.append("\nevent: base64");
            text = Base64.getEncoder().encodeToString(event.value());
        }
        for (String line : text.split("\n", -1)) {
            out.append("\ndata: ").append(line);
        }
        return out.append("\n\n").toString();
    }

    private Future<Void> send(String text) {
        return response.ended() || response.closed()
                ? Future.succeededFuture()
                : UnsentBytesLimiter.trackWrite(channel(), text.length(), response.write(text));
    }

    @Override
    public Channel channel() {
        return Channels.of(request.request().connection());
    }

    @Override
    public int lengthOf(String message) {
        return message.length();
    }

    @Override
    public boolean isFull() {
        return response.writeQueueFull();
    }

    @Override
    public Future<Void> onEvent(String message) {
        return send(message);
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
        sendLastEvent("failed", new JsonObject().put("status", status).put("detail", detail), status < 500);
    }

    /** @param isFinal whether reconnecting would only produce the same event again */
    private void sendLastEvent(String type, JsonObject data, boolean isFinal) {
        String id = isFinal ? "id: " + END_ID + "\n" : "";
        var unused = send(id + "event: " + type + "\ndata: " + data.encode() + "\n\n");
        if (!response.ended() && !response.closed()) {
            unused = response.end();
        }
    }
}
