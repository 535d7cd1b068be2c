/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.OverloadedException;
import io.headrace.client.RecreatedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.client.WriteResult;
import io.headrace.client.WriterOptions;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/**
 * Publishes events for all connections, using one writer per stream. Per-connection writers would leave writer state in
 * every segment for every request. Events from one connection keep their order. Confined to the gateway's event loop.
 */
public final class GatewayPublisher {
    /** Approximate memory overhead per event, for intermediate objects and the response. */
    public static final int EVENT_OVERHEAD = 512;

    /** Above this number, the least recently used writers are closed. */
    private static final int MAX_WRITERS = 1_024;

    private static final class CachedWriter {
        final EventWriter<byte[]> writer;
        int inFlight;

        CachedWriter(EventWriter<byte[]> writer) {
            this.writer = writer;
        }
    }

    private final HeadraceClient client;
    private final Context context;
    private final WriterOptions options;
    private final Map<StreamName, CachedWriter> writers = new LinkedHashMap<>(16, 0.75f, true);

    /** @param maxBytesInFlight the limit on in-flight bytes across all streams */
    public GatewayPublisher(HeadraceClient client, Context context, long maxBytesInFlight) {
        this.client = client;
        this.context = context;
        // Leave headroom, because the writer also counts event headers.
        this.options = WriterOptions.defaults()
                .withMaxBytesInFlight(2 * maxBytesInFlight)
                .withDeadline(PeerLimits.CALL_TIMEOUT)
                .withStopOnFailure(true);
    }

    /** Publishes an event. The future completes on the event loop once the event is durable. */
    public Future<WriteResult> publish(StreamName stream, StreamRecord<byte[]> event) {
        return withWriter(stream, writer -> writer.write(event));
    }

    /** Publishes several events, and returns to the event loop only once, when all are durable. */
    public Future<List<WriteResult>> publishBatch(StreamName stream, List<StreamRecord<byte[]>> events) {
        return withWriter(stream, writer -> writer.writeBatch(events));
    }

    private <R> Future<R> withWriter(StreamName stream, Function<EventWriter<byte[]>, Single<R>> write) {
        CachedWriter cached = writers.computeIfAbsent(
                stream, name -> new CachedWriter(client.writer(name, Serializers.bytes(), options)));
        cached.inFlight++;
        closeEldest();
        return RxFutureAdapter.toFuture(context, write.apply(cached.writer))
                .onComplete(done -> cached.inFlight--)
                .recover(failure -> {
                    if (!(failure instanceof OverloadedException || failure instanceof IllegalArgumentException)) {
                        // A writer rejects all events after a failed write, so replace it.
                        boolean isOnlyWrite = writers.remove(stream, cached) && cached.inFlight == 0;
                        // The peer knows nothing of the cached writer. With other writes, a retry could change their
                        // order.
                        if (isOnlyWrite && failure instanceof RecreatedException) {
                            return withWriter(stream, write);
                        }
                    }
                    return Future.failedFuture(failure);
                });
    }

    public Future<StreamFormat> format(StreamName stream) {
        return RxFutureAdapter.toFuture(
                context, client.administration().configuration(stream).map(StreamConfiguration::format));
    }

    /** Begins a transaction. */
    public Future<Transaction<byte[]>> begin(StreamName stream, Duration lease) {
        return RxFutureAdapter.toFuture(
                context, transactionalWriter(stream, lease).begin());
    }

    /** Resumes a transaction started on another connection. */
    public Future<Transaction<byte[]>> resume(StreamName stream, UUID transaction, Duration lease) {
        return RxFutureAdapter.toFuture(
                context, transactionalWriter(stream, lease).resume(transaction));
    }

    /** Returns the current status of a transaction. */
    public Future<Transaction.Status> status(StreamName stream, UUID transaction) {
        return RxFutureAdapter.toFuture(
                context,
                client.writer(stream, Serializers.bytes(), options)
                        .resume(transaction)
                        .flatMap(found -> found.release().andThen(found.status())));
    }

    private EventWriter<byte[]> transactionalWriter(StreamName stream, Duration lease) {
        return client.writer(stream, Serializers.bytes(), options.withLease(lease));
    }

    /** Closes all writers once their events are durable. */
    public void close() {
        for (CachedWriter cached : writers.values()) {
            var unused = cached.writer.close().onErrorComplete().subscribe();
        }
        writers.clear();
    }

    /**
     * Closes the least recently used writers above the limit. Writers with events in flight are kept, because a new
     * writer could reorder events with the same key.
     */
    private void closeEldest() {
        for (Iterator<CachedWriter> iterator = writers.values().iterator();
                writers.size() > MAX_WRITERS && iterator.hasNext(); ) {
            CachedWriter eldest = iterator.next();
            if (eldest.inFlight == 0) {
                iterator.remove();
                var unused = eldest.writer.close().onErrorComplete().subscribe();
            }
        }
    }
}
