/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.client.Event;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.EventEncoding;
import io.headrace.formats.EventJson;
import io.headrace.formats.LargeValueEncoder;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadRequest;
import io.headrace.formats.StreamCursor;
import io.headrace.verticles.gateway.QueryParameters;
import io.headrace.verticles.gateway.feed.FeedEvent;
import io.headrace.verticles.gateway.feed.FeedSink;
import io.headrace.verticles.gateway.feed.FeedSubscription;
import io.headrace.verticles.gateway.read.GatewayReader;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.VertxInternals;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Streams events as server-sent events to a browser's {@code EventSource}. The event ID is the position, so the browser
 * resumes automatically after a disconnect. Events that are binary or contain a carriage return, which the format
 * cannot represent, have type {@code base64}. A peer that starts at the tail or at a stream cut first receives a
 * {@code subscribed} event with that cut. The last event has type {@code ended} if the stream is sealed.
 */
final class ServerSentEventSink extends ServerSentEventResponse implements FeedSink {

    /** With batched positions, one event's share of an ID is about this many segments. */
    private static final int SEGMENTS_PER_EVENT = 4;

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
        super(request);
        this.reader = reader;
        this.reportsStart = read.reportsStart();
        this.wantsCaughtUp = read.wantsCaughtUp();
        this.isFiltered = !read.filter().acceptsAll();
        this.batchesPositions = EventRoutes.batchesPositions(request);
        this.encoding = EventRoutes.usesEnvelope(request) ? EventEncoding.SSE_ENVELOPE : EventEncoding.SSE_VALUE;
    }

    static void start(RoutingContext request, GatewayReader reader, long pingMillis) {
        if (endIfFinished(request)) {
            return;
        }
        String lastEventId = lastEventId(request);
        ReadRequest read = EventRoutes.readRequest(
                request,
                lastEventId.isEmpty() ? QueryParameters.get(request, ReadRequest.FROM, "latest") : lastEventId);
        ServerSentEventSink sink = new ServerSentEventSink(request, read, reader);
        FeedSubscription subscription = reader.create(read, sink);
        sink.bind(subscription, pingMillis);
        var unused = reader.start(sink.channel(), read, subscription);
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
        if (LargeValueEncoder.accepts(event.event())) {
            // Such an event is the last of its batch, and too large to copy.
            var unused = flush();
            batch = VertxInternals.wrap(event.encoded(encoding));
            return batch.length();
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
        return write(bytes);
    }

    @Override
    void send(String text) {
        batch.appendString(text);
        var unused = flush();
    }

    @Override
    public BudgetOwner owner() {
        return ConnectionOwner.of(channel());
    }

    @Override
    public Future<Void> awaitQuota(long scannedBytes) {
        if (scannedBytes > 0) {
            QuotaManager.recordScanned(channel(), scannedBytes);
        }
        return awaitQuota();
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
}
