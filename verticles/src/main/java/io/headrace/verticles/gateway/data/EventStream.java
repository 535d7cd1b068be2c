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
import io.headrace.verticles.gateway.data.format.Places;
import io.headrace.verticles.net.Channels;
import io.headrace.verticles.net.UnsentBytes;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Base64;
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
final class EventStream implements EventFlow.Sink<String> {
    static final String TYPE = "text/event-stream";

    /** The event ID that marks the end of the stream. */
    private static final String END = "end";

    private static final Logger LOG = LoggerFactory.getLogger(EventStream.class);

    private final RoutingContext request;
    private final HttpServerResponse response;

    private EventStream(RoutingContext request) {
        this.request = request;
        this.response = request.response();
    }

    static void begin(
            RoutingContext request, HeadraceClient client, LargeEvents large, StreamName stream, long pingMillis) {
        String last = request.request().getHeader("Last-Event-ID");
        if (END.equals(last)) {
            request.response().setStatusCode(204).end();
            return;
        }
        ReadFrom from = last == null || last.isEmpty()
                ? EventRoutes.from(request, stream, "latest")
                : Places.parse(stream, last);
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes()).with(EventFlow.READING);
        Futures.on(request.vertx().getOrCreateContext(), Places.find(client, stream, from))
                .onFailure(failure -> request.fail(Failures.of(failure)))
                .onSuccess(start -> new EventStream(request).begin(reader, start, large, pingMillis));
    }

    private void begin(EventReader<byte[]> reader, ReadFrom start, LargeEvents large, long pingMillis) {
        if (response.closed()) {
            return;
        }
        EventFlow<String> flow = new EventFlow<>(request.vertx().getOrCreateContext(), large, EventStream::text, this);
        response.setChunked(true)
                .putHeader("Content-Type", TYPE)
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
        flow.begin(reader.from(start).events());
    }

    /**
     * Returns the initial message, which confirms the connection and reports the starting stream cut. Some browsers
     * ignore an ID without data.
     */
    private static String greeting(ReadFrom start) {
        return start instanceof ReadFrom.Cut cut
                ? "id: " + Places.of(cut.cut()) + "\nevent: subscribed\ndata: {}\n\n"
                : ":\n\n";
    }

    static String text(Event<byte[]> event) {
        StringBuilder out = new StringBuilder("id: ").append(Places.of(event.position()));
        String text = EventJson.text(event.value());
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
                : UnsentBytes.count(channel(), text.length(), response.write(text));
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
    public Future<Void> event(String message) {
        return send(message);
    }

    @Override
    public void ended() {
        last("ended", new JsonObject(), true);
    }

    @Override
    public void failed(Throwable cause) {
        int status = 500;
        String detail = "internal error";
        if (Failures.of(cause) instanceof ProblemException known) {
            status = known.status();
            detail = String.valueOf(known.getMessage());
        } else {
            LOG.error("{}", request.request().path(), cause);
        }
        last("failed", new JsonObject().put("status", status).put("detail", detail), status < 500);
    }

    /** @param isFinal whether reconnecting would only produce the same event again */
    private void last(String type, JsonObject data, boolean isFinal) {
        String id = isFinal ? "id: " + END + "\n" : "";
        var unused = send(id + "event: " + type + "\ndata: " + data.encode() + "\n\n");
        if (!response.ended() && !response.closed()) {
            unused = response.end();
        }
    }
}
