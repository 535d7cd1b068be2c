/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.EventStore;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.client.WriteResult;
import io.headrace.client.WriterOptions;
import io.headrace.formats.ExpectedPosition;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * Publishes events for all connections, through one {@link EventStore}. Per-connection writers would leave writer state in
 * every segment for every request. Events from one connection keep their order. Confined to the gateway's event loop.
 */
public final class GatewayPublisher {
    /** Approximate memory overhead per event, for intermediate objects and the response. */
    public static final int EVENT_OVERHEAD = 512;

    /**
     * The extra in-flight bytes of a write that takes round trips of its own, because it opens a producer or expects a
     * position. A stream's writer runs the latter one at a time, so an owner's share must be a small part of that queue.
     */
    public static final int SLOW_WRITE_BYTES = 256 << 10;

    private static final long MAX_CACHE_BYTES = 32L << 20;

    private final HeadraceClient client;
    private final Context context;
    private final WriterOptions options;
    private final EventStore<byte[]> store;

    /**
     * @param maxBytesInFlight the limit on in-flight bytes across all streams
     * @param cacheBytes the heap for idle writers
     */
    public GatewayPublisher(HeadraceClient client, Context context, long maxBytesInFlight, long cacheBytes) {
        this.client = client;
        this.context = context;
        // Leave headroom, because the writer also counts event headers.
        this.options = WriterOptions.defaults()
                .withMaxBytesInFlight(2 * maxBytesInFlight)
                .withDeadline(PeerLimits.CALL_TIMEOUT)
                .withStopOnFailure(true)
                .withCreator(StreamCreator.NEVER);
        this.store = client.eventStore(Serializers.bytes(), options, cacheBytes);
    }

    /** Returns the cache size for each of several publishers, which together may use an eighth of the heap. */
    public static long cacheBytes(int instances) {
        return Math.min(MAX_CACHE_BYTES, Runtime.getRuntime().maxMemory() / 8 / instances);
    }

    /** Returns whether publishing to a stream would reuse a writer. */
    public boolean hasWriter(StreamName stream) {
        return store.hasWriter(stream);
    }

    /** Publishes an event. The future completes on the event loop once the event is durable. */
    public Future<WriteResult> publish(StreamName stream, StreamCreator creator, StreamRecord<byte[]> event) {
        return RxFutureAdapter.toFuture(context, store.withCreator(creator).append(stream, event));
    }

    /** Publishes several events, and returns to the event loop only once, when all are durable. */
    public Future<List<WriteResult>> publishBatch(
            StreamName stream, StreamCreator creator, List<StreamRecord<byte[]>> events) {
        return RxFutureAdapter.toFuture(context, store.withCreator(creator).append(stream, events));
    }

    /** Publishes events atomically if the stream ends as expected. Completes with the fields of the response. */
    public Future<JsonObject> publishAt(
            ExpectedPosition expected, StreamCreator creator, List<StreamRecord<byte[]>> events) {
        EventStore<byte[]> view = store.withCreator(creator);
        StreamCut end = expected.end();
        return RxFutureAdapter.toFuture(
                        context, end == null ? view.appendFirst(expected.stream(), events) : view.appendAt(end, events))
                .map(position -> JsonObject.of("events", events.size()).mergeIn(ExpectedPosition.toJson(position)));
    }

    private Future<StreamFormat> format(StreamName stream) {
        return RxFutureAdapter.toFuture(
                context, client.administration().configuration(stream).map(StreamConfiguration::format));
    }

    /** Returns the format of a stream that is about to be written to, creating the stream if possible. */
    public Future<StreamFormat> formatForWrite(StreamName stream, StreamCreator creator) {
        return format(stream)
                .recover(cause -> cause instanceof NotFoundException
                        ? RxFutureAdapter.toFuture(
                                        context,
                                        creator.create(stream)
                                                .onErrorComplete(NotFoundException.class::isInstance)
                                                .toSingleDefault(stream))
                                .compose(this::format)
                        : Future.failedFuture(cause));
    }

    /** Begins a transaction. */
    public Future<Transaction<byte[]>> begin(StreamName stream, Duration lease, StreamCreator creator) {
        return RxFutureAdapter.toFuture(
                context, transactionalWriter(stream, lease, creator).begin());
    }

    /** Resumes a transaction started on another connection. */
    public Future<Transaction<byte[]>> resume(StreamName stream, UUID transaction, Duration lease) {
        return RxFutureAdapter.toFuture(
                context, transactionalWriter(stream, lease, StreamCreator.NEVER).resume(transaction));
    }

    /** Returns the current status of a transaction. */
    public Future<Transaction.Status> status(StreamName stream, UUID transaction) {
        return RxFutureAdapter.toFuture(
                context,
                client.writer(stream, Serializers.bytes(), options)
                        .resume(transaction)
                        .flatMap(found -> found.release().andThen(found.status())));
    }

    private EventWriter<byte[]> transactionalWriter(StreamName stream, Duration lease, StreamCreator creator) {
        return client.writer(
                stream, Serializers.bytes(), options.withLease(lease).withCreator(creator));
    }
}
