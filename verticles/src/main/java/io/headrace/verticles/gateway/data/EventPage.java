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

/** Responds with a page of events. The page ends at the requested count, the size limit or the last available event. */
final class EventPage implements EventFlow.Sink<JsonObject> {
    /** A page ends once it reaches this size. */
    private static final int MAX_CHARACTERS = 1 << 20;

    private final RoutingContext request;
    private final JsonArray events = new JsonArray();
    private String next;
    private int left;
    private long characters;

    /**
     * @param start the start position
     * @param limit the maximum number of events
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
        // Runs when the response ends or the peer disconnects.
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
            // Deliver the intact events first; the request for the next page will fail.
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
