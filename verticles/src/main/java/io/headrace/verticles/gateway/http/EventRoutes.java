/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.publish.GatewayPublisher;
import io.headrace.bridge.publish.ProducerDispatcher;
import io.headrace.bridge.publish.ProducerRegistry;
import io.headrace.bridge.publish.PublishResult;
import io.headrace.client.NumberedWriter;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.PositionConflictException;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.EventJson;
import io.headrace.formats.ExpectedPosition;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.JsonBody;
import io.headrace.formats.JsonKeyExtractor;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadRequest;
import io.headrace.formats.ReservedHeaders;
import io.headrace.formats.StreamCursor;
import io.headrace.security.Action;
import io.headrace.security.Authorizer;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.DataOptions;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.QueryParameters;
import io.headrace.verticles.gateway.http.NdjsonPublisher.BatchTarget;
import io.headrace.verticles.gateway.http.NdjsonPublisher.RecordParser;
import io.headrace.verticles.gateway.read.GatewayReader;
import io.headrace.verticles.gateway.read.ReadStart;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.Channels;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;

/** HTTP routes that publish events and read them from a given position. */
public final class EventRoutes {
    static final String EVENTS = "/v1/scopes/:scope/streams/:stream/events";

    private static final int MAX_EVENTS = 1_000;
    private static final int DEFAULT_EVENTS = 100;

    /** The ratio of decoded to encoded size for envelopes that consist of empty headers. */
    private static final int ENVELOPE_FACTOR = 5;

    private static final long MAX_COPIED_KEY_BYTES = 4 << 20;
    private static final List<String> SHARED_KEY_PARAMETERS = List.of("key", "keyBase64", "routingKey");
    private static final List<String> KEY_PARAMETERS =
            List.of("key", "keyBase64", "routingKey", "keyField", "routingKeyField");

    private final HttpAuthHandler auth;
    private final GatewayPublisher publisher;
    private final ProducerDispatcher producers;
    private final GatewayReader reader;
    private final RequestBodyReader bodyReader;
    private final UnsentBytesLimiter responses;
    private final DataOptions options;

    public EventRoutes(
            HttpAuthHandler auth,
            GatewayPublisher publisher,
            ProducerDispatcher producers,
            GatewayReader reader,
            RequestBodyReader bodyReader,
            UnsentBytesLimiter responses,
            DataOptions options) {
        this.auth = auth;
        this.publisher = publisher;
        this.producers = producers;
        this.reader = reader;
        this.bodyReader = bodyReader;
        this.responses = responses;
        this.options = options;
    }

    public void mount(ApiRouter router) {
        router.keyed(HttpMethod.POST, EVENTS, Operation.APPEND_STREAM)
                .handler(context -> handle(context, this::publish));
        router.keyed(HttpMethod.GET, EVENTS, Operation.READ_STREAM).handler(context -> handle(context, this::read));
        router.keyed(HttpMethod.POST, EVENTS + "/last-sequence", Operation.APPEND_STREAM)
                .handler(context -> handle(context, this::lastSequence));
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
        Future<JsonObject> published = context.queryParams().contains(ExpectedPosition.FIELD)
                ? publishConditionally(context)
                : publishUnconditionally(context).map(result -> result.addTo(new JsonObject()));
        published.onComplete(done -> respond(context, done));
    }

    private Future<PublishResult> publishUnconditionally(RoutingContext context) {
        StreamName stream = stream(context);
        StreamCreator creator = auth.creatorFor(context);
        RecordParser parser = parser(context);
        BatchTarget target = target(context, stream, creator);
        return bodyReader.read(
                context,
                overhead(
                        context,
                        context.queryParams().contains("producer")
                                ? GatewayPublisher.SLOW_WRITE_BYTES
                                : PeerLimits.CALL_BYTES),
                body -> isNdjson(context)
                        ? NdjsonPublisher.publish(
                                publisher, stream, creator, target, parser, linesOf(context, body), reader::yieldThen)
                        : target.publish(0, parseSingle(parser, body.getBytes())));
    }

    private Future<JsonObject> publishConditionally(RoutingContext context) {
        if (context.queryParams().contains("producer") || context.queryParams().contains("sequence")) {
            throw ProblemException.badField(ExpectedPosition.FIELD, "cannot be combined with producer or sequence");
        }
        ExpectedPosition expected =
                ExpectedPosition.parse(stream(context), QueryParameters.get(context, ExpectedPosition.FIELD, ""));
        StreamCreator creator = auth.creatorFor(context);
        RecordParser parser = parser(context);
        return bodyReader.read(
                context,
                overhead(context, GatewayPublisher.SLOW_WRITE_BYTES),
                body -> publisher.publishAt(
                        expected,
                        creator,
                        isNdjson(context)
                                ? NdjsonPublisher.parseBatch(parser, linesOf(context, body))
                                : parseSingle(parser, body.getBytes())));
    }

    /** Estimates the decoded size of a body, which has at most one event for every two bytes. */
    private static IntToLongFunction overhead(RoutingContext context, long fixedBytes) {
        long events = isNdjson(context) ? NdjsonPublisher.LINES_PER_BATCH : 1;
        long factor = usesEnvelope(context) ? ENVELOPE_FACTOR : 1;
        return length -> fixedBytes
                + factor * length
                + Math.min(events, length / 2 + 1) * (GatewayPublisher.EVENT_OVERHEAD + sharedKeyBytes(context));
    }

    /** Returns the approximate size of a key in the query, which every event of the request gets. */
    private static long sharedKeyBytes(RoutingContext context) {
        long bytes = 0;
        for (String name : SHARED_KEY_PARAMETERS) {
            bytes += QueryParameters.get(context, name, "").getBytes(StandardCharsets.UTF_8).length;
        }
        return bytes;
    }

    /** Limits and charges the copies of a shared key, by which a small request could store thousands of times its size. */
    private static byte[] linesOf(RoutingContext context, Buffer body) {
        byte[] lines = body.getBytes();
        long keyBytes = sharedKeyBytes(context);
        long copiedBytes = 0;
        for (int i = 0; keyBytes > 0 && i < lines.length; i++) {
            copiedBytes += lines[i] == '\n' ? keyBytes : 0;
        }
        long limit = Math.max(MAX_COPIED_KEY_BYTES, lines.length);
        if (copiedBytes > limit) {
            throw new ProblemException(
                    413,
                    "the keys of all lines must take at most " + limit + " bytes, got " + copiedBytes
                            + "; send fewer lines or a shorter key");
        }
        QuotaManager.recordExpanded(Channels.of(context.request().connection()), copiedBytes);
        return lines;
    }

    private static boolean isNdjson(RoutingContext context) {
        String type = context.request().getHeader("Content-Type");
        return type != null && type.startsWith("application/x-ndjson");
    }

    private void lastSequence(RoutingContext context) {
        ProducerRegistry.Name name = producer(context);
        BudgetOwner caller = ConnectionOwner.of(Channels.of(context.request().connection()));
        StreamCreator creator = auth.creatorFor(context);
        producers
                .call(registry -> registry.lastSequenceForRequest(name, caller, creator))
                .map(last -> JsonObject.of("last", last))
                .onComplete(
                        json -> HttpResponses.json(context.request(), 200, json),
                        cause -> respond(context, Future.failedFuture(cause)));
    }

    private static ProducerRegistry.Name producer(RoutingContext context) {
        StreamName stream = stream(context);
        String producer = QueryParameters.get(context, "producer", "");
        HttpAuthHandler.require(context, Action.produce(stream.scope(), stream.name(), producer));
        return new ProducerRegistry.Name(
                stream, HttpAuthHandler.principalOf(context).producerName(producer));
    }

    private BatchTarget target(RoutingContext context, StreamName stream, StreamCreator creator) {
        boolean hasProducer = context.queryParams().contains("producer");
        if (hasProducer != context.queryParams().contains("sequence")) {
            throw ProblemException.badField("sequence", "and producer must be specified together");
        }
        if (!hasProducer) {
            return (index, batch) ->
                    publisher.publishBatch(stream, creator, batch).map(PublishResult::of);
        }
        ProducerRegistry.Name name = producer(context);
        BudgetOwner caller = ConnectionOwner.of(Channels.of(context.request().connection()));
        long first = QueryParameters.positive(context, "sequence", NumberedWriter.MAX_SEQUENCE, 1);
        return (index, batch) -> producers
                .call(registry -> registry.publishRequest(name, caller, creator, first + index, batch))
                .map(results -> PublishResult.numbered(first + index, results));
    }

    private static List<StreamRecord<byte[]>> parseSingle(RecordParser parser, byte[] body) {
        try {
            return List.of(parser.parse(body));
        } catch (IllegalArgumentException e) {
            throw ProblemException.badRequest("request body " + e.getMessage());
        }
    }

    /** Returns a parser that authorizes keys and headers. A body is parsed in full before any of it is stored. */
    private static RecordParser parser(RoutingContext context) {
        RecordParser parser = uncheckedParser(context);
        Runnable requireUpdate = () -> HttpAuthHandler.require(
                context, Operation.WRITE_STREAM.on(context.pathParam("scope"), context.pathParam("stream")));
        boolean checksKeys = Authorizer.dependsOnKeys(HttpAuthHandler.principalOf(context));
        return input -> {
            StreamRecord<byte[]> record = parser.parse(input);
            if (checksKeys) {
                HttpAuthHandler.requireKeys(context, KeySelection.toAppend(record.keyBytes()));
            }
            ReservedHeaders.authorize(record, requireUpdate);
            return record;
        };
    }

    private static RecordParser uncheckedParser(RoutingContext context) {
        List<String> sources = KEY_PARAMETERS.stream()
                .filter(name -> !QueryParameters.get(context, name, "").isEmpty())
                .toList();
        if (sources.size() > 1) {
            throw ProblemException.badField(sources.get(1), "cannot be combined with " + sources.get(0));
        }
        if (usesEnvelope(context)) {
            if (!sources.isEmpty()) {
                throw ProblemException.badField("envelope", "cannot be combined with " + sources.get(0));
            }
            return EventJson::parseEnvelope;
        }
        if (sources.isEmpty()) {
            return StreamRecord::of;
        }
        String value = QueryParameters.get(context, sources.get(0), "");
        return switch (sources.get(0)) {
            case "keyField", "routingKeyField" -> {
                JsonKeyExtractor keys = new JsonKeyExtractor(value);
                yield event -> StreamRecord.of(event).withKey(keys.extract(event));
            }
            case "keyBase64" -> {
                byte[] key = ByteParameters.get(context, "key");
                yield event -> StreamRecord.of(event).withKey(key);
            }
            default -> event -> StreamRecord.of(event).withKey(value);
        };
    }

    /** Returns whether events are JSON objects that contain the value and its metadata. */
    static boolean usesEnvelope(RoutingContext context) {
        return selects(context, "envelope", "json", "none");
    }

    private void read(RoutingContext context) {
        if (ServerSentEventResponse.isRequested(context)) {
            ServerSentEventSink.start(context, reader, options.pingMillis());
        } else {
            readPage(context);
        }
    }

    /** Parses and authorizes the query parameters of a read, starting at {@code from}. */
    static ReadRequest readRequest(RoutingContext context, String from) {
        JsonObject fields = new JsonObject();
        context.queryParams().forEach(fields::put);
        fields.put(ReadRequest.FROM, from)
                .put(ReadRequest.CAUGHT_UP, selects(context, ReadRequest.CAUGHT_UP, "true", "false"));
        ReadRequest request = ReadRequest.parse(stream(context), JsonBody.of(fields), from);
        HttpAuthHandler.requireKeys(context, request.filter().requiredKeys());
        return request;
    }

    /** Returns whether positions are sent only after several events. */
    static boolean batchesPositions(RoutingContext context) {
        return selects(context, "positions", "batch", "event");
    }

    /** Returns whether a query parameter with two possible values has the one that is not the default. */
    static boolean selects(RoutingContext context, String name, String option, String defaultValue) {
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
        boolean isLast = request.last() > 0;
        // The last events end at the tail, so by default the page must not end earlier.
        int limit =
                (int) QueryParameters.positive(context, "limit", MAX_EVENTS, isLast ? MAX_EVENTS + 1 : DEFAULT_EVENTS);
        EventPage page = new EventPage(context, limit, request.filter(), batchesPositions(context));
        boolean showsTimes = selects(context, EventJson.RECEIVED, "true", "false");
        if (isLast || showsTimes) {
            page.setTiming(new EventPage.Timing(
                    pointers -> reader.receiveTimes(request.stream(), pointers), showsTimes, isLast));
        }
        reader.resolvePage(page.channel(), request)
                .onSuccess(start -> {
                    if (start instanceof ReadStart.SearchStopped stopped) {
                        page.sendEmpty(stopped.continuation().formatSearch());
                    } else if (start instanceof ReadStart.PageBounds bounds) {
                        page.setBounds(bounds);
                        page.start(
                                bounds.start() instanceof ReadFrom.Cut cut
                                        ? StreamCursor.of(cut.cut()).toString()
                                        : from,
                                reader.readPage(request.stream(), request.filter(), bounds),
                                responses,
                                reader.largeEvents());
                    }
                })
                .onFailure(cause -> context.fail(HttpErrorMapper.map(cause)));
    }

    private static void respond(RoutingContext context, AsyncResult<JsonObject> done) {
        if (context.response().ended() || context.response().closed()) {
            return;
        }
        if (done.succeeded()) {
            HttpResponses.json(context.request(), 201, done.result());
        } else if (done.cause() instanceof OutOfSequenceException gap) {
            HttpResponses.problem(
                    context.request(), 409, String.valueOf(gap.getMessage()), JsonObject.of("last", gap.last()));
        } else if (done.cause() instanceof PositionConflictException conflict) {
            HttpResponses.problem(
                    context.request(),
                    409,
                    String.valueOf(conflict.getMessage()),
                    ExpectedPosition.toJson(conflict.actual()));
        } else {
            context.fail(HttpErrorMapper.map(done.cause()));
        }
    }
}
