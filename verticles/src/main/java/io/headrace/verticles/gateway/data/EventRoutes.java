/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.EventPointer;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.JsonBody;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.QueryParameters;
import io.headrace.verticles.gateway.data.NdjsonPublisher.Published;
import io.headrace.verticles.gateway.data.NdjsonPublisher.RecordParser;
import io.headrace.verticles.gateway.data.format.EventJson;
import io.headrace.verticles.gateway.data.format.ReadPositionFormat;
import io.headrace.verticles.gateway.data.format.ReadRequest;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Consumer;

/** HTTP routes that publish events and read them from a given position. */
final class EventRoutes {
    static final String EVENTS = "/v1/scopes/:scope/streams/:stream/events";

    private static final int MAX_EVENTS = 1_000;
    private static final int DEFAULT_EVENTS = 100;

    private final GatewayPublisher publisher;
    private final GatewayReader reader;
    private final RequestBodyReader bodyReader;
    private final DataOptions options;

    EventRoutes(GatewayPublisher publisher, GatewayReader reader, RequestBodyReader bodyReader, DataOptions options) {
        this.publisher = publisher;
        this.reader = reader;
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
        return selects(context, "envelope", "json", "none");
    }

    private void read(RoutingContext context) {
        String accept = context.request().getHeader("Accept");
        if (accept != null && accept.contains(ServerSentEventSink.CONTENT_TYPE)) {
            ServerSentEventSink.start(context, reader, options.pingMillis());
        } else {
            readPage(context);
        }
    }

    /** Parses the query parameters of a read, starting at {@code from}. */
    static ReadRequest readRequest(RoutingContext context, String from) {
        JsonObject fields = new JsonObject();
        context.queryParams().forEach(fields::put);
        fields.put(ReadRequest.FROM, from)
                .put(ReadRequest.CAUGHT_UP, selects(context, ReadRequest.CAUGHT_UP, "true", "false"));
        return ReadRequest.parse(stream(context), JsonBody.of(fields), from);
    }

    /** Returns whether positions are sent only after several events. */
    static boolean batchesPositions(RoutingContext context) {
        return selects(context, "positions", "batch", "event");
    }

    /** Returns whether a query parameter with two possible values has the one that is not the default. */
    private static boolean selects(RoutingContext context, String name, String option, String defaultValue) {
        String value = QueryParameters.get(context, name, defaultValue);
        if (!value.equals(defaultValue) && !value.equals(option)) {
            throw ProblemException.badField(
                    name, "must be " + defaultValue + " or " + option + ", got \"" + value + "\"");
        }
        return value.equals(option);
    }

    private void readPage(RoutingContext context) {
        String from = QueryParameters.get(context, ReadRequest.FROM, "earliest");
        ReadRequest request = readRequest(context, from);
        int limit = parseLimit(QueryParameters.get(context, "limit", Integer.toString(DEFAULT_EVENTS)));
        EventPage page = new EventPage(context, limit, request.filter(), batchesPositions(context), reader::format);
        reader.resolve(request)
                .compose(resolved -> reader.tail(request.stream()).onSuccess(tail -> {
                    ReadFrom start = resolved instanceof ReadFrom.Latest ? ReadFrom.cut(tail) : resolved;
                    page.start(
                            start instanceof ReadFrom.Cut cut ? ReadPositionFormat.format(cut.cut()) : from,
                            reader.read(request.stream(), start, tail),
                            reader.largeEvents());
                }))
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
