/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.DamagedDataException;
import io.headrace.client.EventReader;
import io.headrace.verticles.gateway.HttpAnswers;
import io.headrace.verticles.gateway.data.format.EventJson;
import io.headrace.verticles.net.Channels;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;

/**
 * Answers a request with a page of events. The page ends at the requested number, at its maximum size, or when there
 * are no more events.
 */
final class EventPage implements EventFlow.Sink<JsonObject> {
    /** A page ends with the event that brings it to this size. */
    private static final int MAX_CHARACTERS = 1 << 20;

    private final RoutingContext request;
    private final JsonArray events = new JsonArray();
    private String next;
    private int left;
    private long characters;

    /**
     * @param start where the answer begins
     * @param limit on the number of events
     */
    EventPage(RoutingContext request, String start, int limit) {
        this.request = request;
        this.next = start;
        this.left = limit;
    }

    void begin(EventReader<byte[]> reader, LargeEvents large) {
        if (request.response().closed()) {
            return;
        }
        EventFlow<JsonObject> flow = new EventFlow<>(request.vertx().getOrCreateContext(), large, EventJson::of, this);
        // Called when the answer is given, and when the peer has gone.
        request.addEndHandler(ended -> flow.cancel());
        flow.permit(left);
        flow.begin(reader.events());
    }

    @Override
    public Channel channel() {
        return Channels.of(request.request().connection());
    }

    @Override
    public int lengthOf(JsonObject event) {
        return event.getString(EventJson.POSITION).length()
                + event.getString(EventJson.TEXT, event.getString(EventJson.BASE64))
                        .length();
    }

    @Override
    public boolean isFull() {
        return false;
    }

    @Override
    public Future<Void> event(JsonObject event) {
        events.add(event);
        next = event.getString(EventJson.POSITION);
        left--;
        characters += lengthOf(event);
        return left == 0 || characters >= MAX_CHARACTERS ? answer() : Future.succeededFuture();
    }

    @Override
    public void ended() {
        var unused = answer();
    }

    @Override
    public void failed(Throwable cause) {
        if (cause instanceof DamagedDataException && !events.isEmpty()) {
            // The intact events are delivered first; the request for the next page fails.
            ended();
        } else {
            request.fail(Failures.of(cause));
        }
    }

    private Future<Void> answer() {
        return HttpAnswers.json(
                request.request(), 200, new JsonObject().put("events", events).put("next", next));
    }
}
