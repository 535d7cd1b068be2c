/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.DamagedDataException;
import io.headrace.client.Event;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.data.format.EventJson;
import io.headrace.verticles.vertx.Channels;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import org.jspecify.annotations.Nullable;

/** Responds with a page of events. The page ends at the requested count, the size limit or the last available event. */
final class EventPage implements EventFlow.Sink<JsonObject> {
    /** A page ends once it reaches this size. */
    private static final int MAX_CHARACTERS = 1 << 20;

    private final RoutingContext request;
    private final JsonArray events = new JsonArray();
    private @Nullable String next;
    private int remaining;
    private long characters;

    /**
     * @param start the start position, or null if the events are not contiguous, so that no position continues the page
     * @param limit the maximum number of events
     */
    EventPage(RoutingContext request, @Nullable String start, int limit) {
        this.request = request;
        this.next = start;
        this.remaining = limit;
    }

    void start(Flowable<Event<byte[]>> source, LargeEventFetcher largeEvents) {
        if (request.response().closed()) {
            return;
        }
        EventFlow<JsonObject> flow = new EventFlow<>(request.vertx().getOrCreateContext(), largeEvents, this);
        // Runs when the response ends or the peer disconnects.
        request.addEndHandler(ended -> flow.cancel());
        flow.permit(remaining);
        flow.start(source, EventJson::of);
    }

    @Override
    public Channel channel() {
        return Channels.of(request.request().connection());
    }

    @Override
    public int lengthOf(JsonObject event) {
        return EventJson.lengthOf(event);
    }

    @Override
    public boolean isFull() {
        return false;
    }

    @Override
    public Future<Void> onEvent(JsonObject event) {
        events.add(event);
        if (next != null) {
            next = event.getString(EventJson.POSITION);
        }
        remaining--;
        characters += lengthOf(event);
        return remaining == 0 || characters >= MAX_CHARACTERS ? respond() : Future.succeededFuture();
    }

    @Override
    public void onEnd() {
        var unused = respond();
    }

    @Override
    public void onFailure(Throwable cause) {
        if (cause instanceof DamagedDataException && !events.isEmpty()) {
            // Deliver the intact events first; the request for the next page will fail.
            onEnd();
        } else {
            request.fail(HttpErrorMapper.map(cause));
        }
    }

    private Future<Void> respond() {
        JsonObject page = new JsonObject().put("events", events);
        return HttpResponses.json(request.request(), 200, next == null ? page : page.put("next", next));
    }
}
