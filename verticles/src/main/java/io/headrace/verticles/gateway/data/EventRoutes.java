/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.QueryParameters;
import io.headrace.verticles.gateway.data.NdjsonPublisher.Published;
import io.headrace.verticles.gateway.data.NdjsonPublisher.RecordParser;
import io.headrace.verticles.gateway.data.format.EventJson;
import io.headrace.verticles.gateway.data.format.ReadPositionFormat;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Consumer;

/** HTTP routes that publish events and read them from a given position. */
final class EventRoutes {
    static final String EVENTS = "/v1/scopes/:scope/streams/:stream/events";

    private static final int MAX_EVENTS = 1_000;
    private static final int DEFAULT_EVENTS = 100;

    private final HeadraceClient client;
    private final GatewayPublisher publisher;
    private final LargeEventFetcher largeEvents;
    private final RequestBodyReader bodyReader;
    private final DataOptions options;

    EventRoutes(
            HeadraceClient client,
            GatewayPublisher publisher,
            LargeEventFetcher largeEvents,
            RequestBodyReader bodyReader,
            DataOptions options) {
        this.client = client;
        this.publisher = publisher;
        this.largeEvents = largeEvents;
        this.bodyReader = bodyReader;
        this.options = options;
    }

    void mount(ApiRouter router) {
        router.post(EVENTS, Operation.WRITE_STREAM).handler(context -> handle(context, this::publish));
        router.get(EVENTS, Operation.READ_STREAM).handler(context -> handle(context, this::read));
    }

    static void handle(RoutingContext context, Consumer<RoutingContext> handler) {
        try {
            handler.accept(context);
        } catch (IllegalArgumentException | ProblemException e) {
            context.fail(HttpErrorMapper.map(e));
        }
    }

    static StreamName stream(RoutingContext context) {
        return new StreamName(context.pathParam("scope"), context.pathParam("stream"));
    }

    /** Parses the start position of a read request. */
    static ReadFrom startPosition(RoutingContext context, StreamName stream, String defaultValue) {
        return ReadPositionFormat.parse(stream, QueryParameters.get(context, "from", defaultValue));
    }

    private void publish(RoutingContext context) {
        StreamName stream = stream(context);
        String type = context.request().getHeader("Content-Type");
        RecordParser parser = parser(context);
        Future<Published> published = type != null && type.startsWith("application/x-ndjson")
                ? bodyReader.read(
                        context,
                        NdjsonPublisher.LINES_PER_BATCH,
                        body -> NdjsonPublisher.publish(publisher, stream, parser, body.getBytes()))
                : bodyReader.read(context, body -> publishSingle(stream, parser, body.getBytes()));
        published.map(EventRoutes::toJson).onComplete(done -> respond(context, done));
    }

    private static JsonObject toJson(Published published) {
        JsonObject json = new JsonObject().put("events", published.events());
        EventPointer last = published.last();
        return last == null ? json : EventJson.putPointer(json, last);
    }

    private Future<Published> publishSingle(StreamName stream, RecordParser parser, byte[] body) {
        StreamRecord<byte[]> record;
        try {
            record = parser.parse(body);
        } catch (IllegalArgumentException e) {
            throw ProblemException.badRequest("request body " + e.getMessage());
        }
        return publisher.publish(stream, record).map(pointer -> new Published(1, pointer));
    }

    private static RecordParser parser(RoutingContext context) {
        String key = QueryParameters.get(context, "routingKey", "");
        String field = QueryParameters.get(context, "routingKeyField", "");
        if (!key.isEmpty() && !field.isEmpty()) {
            throw ProblemException.badField("routingKeyField", "cannot be combined with routingKey");
        }
        if (usesEnvelope(context)) {
            if (!key.isEmpty() || !field.isEmpty()) {
                throw ProblemException.badField("envelope", "cannot be combined with routingKey or routingKeyField");
            }
            return EventJson::parseEnvelope;
        }
        if (!field.isEmpty()) {
            JsonKeyExtractor keys = new JsonKeyExtractor(field);
            return event -> StreamRecord.of(event).withKey(keys.extract(event));
        }
        return key.isEmpty()
                ? StreamRecord::of
                : event -> StreamRecord.of(event).withKey(key);
    }

    /** Returns whether events are JSON objects that contain the value and its metadata. */
    static boolean usesEnvelope(RoutingContext context) {
        String envelope = QueryParameters.get(context, "envelope", "none");
        if (!envelope.equals("none") && !envelope.equals("json")) {
            throw ProblemException.badField("envelope", "must be none or json, got \"" + envelope + "\"");
        }
        return envelope.equals("json");
    }

    private void read(RoutingContext context) {
        StreamName stream = stream(context);
        String accept = context.request().getHeader("Accept");
        if (accept != null && accept.contains(ServerSentEventSink.CONTENT_TYPE)) {
            ServerSentEventSink.start(context, client, largeEvents, stream, options.pingMillis());
            return;
        }
        String from = QueryParameters.get(context, "from", "earliest");
        ReadFrom parsed = ReadPositionFormat.parse(stream, from);
        int limit = parseLimit(QueryParameters.get(context, "limit", Integer.toString(DEFAULT_EVENTS)));
        Context loop = context.vertx().getOrCreateContext();
        RxFutureAdapter.toFuture(loop, ReadPositionFormat.resolve(client, stream, parsed))
                .compose(start -> {
                    EventPage page = new EventPage(
                            context,
                            start instanceof ReadFrom.Cut cut ? ReadPositionFormat.format(cut.cut()) : from,
                            limit);
                    if (parsed instanceof ReadFrom.Latest) {
                        page.onEnd();
                        return Future.succeededFuture();
                    }
                    EventReader<byte[]> reader = client.reader(stream, Serializers.bytes())
                            .with(EventFlow.DEFAULT_READER_OPTIONS)
                            .from(start);
                    return RxFutureAdapter.toFuture(
                                    loop, client.administration().tail(stream))
                            .onSuccess(tail -> page.start(reader.until(tail).events(), largeEvents));
                })
                .onFailure(cause -> context.fail(HttpErrorMapper.map(cause)));
    }

    private static int parseLimit(String text) {
        try {
            int limit = Integer.parseInt(text);
            if (limit >= 1 && limit <= MAX_EVENTS) {
                return limit;
            }
        } catch (NumberFormatException e) {
            // Rejected below.
        }
        throw ProblemException.badField(
                "limit", "must be an integer between 1 and " + MAX_EVENTS + ", got \"" + text + "\"");
    }

    private static void respond(RoutingContext context, AsyncResult<JsonObject> done) {
        if (context.response().ended() || context.response().closed()) {
            return;
        }
        if (done.succeeded()) {
            HttpResponses.json(context.request(), 201, done.result());
        } else {
            context.fail(HttpErrorMapper.map(done.cause()));
        }
    }
}
