/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.NotFoundException;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.TransactionCalls;
import io.headrace.client.internal.control.TransactionCalls.StartedTransaction;
import io.headrace.client.internal.loop.ClientLoop;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Writes the events of an open transaction and renews its lease until it completes. */
public final class TransactionWriter {
    /** The wire value for an absent timestamp. */
    private static final long NO_TIME = Long.MIN_VALUE;

    private final LoopResources resources;
    private final TransactionCalls calls;
    private final StreamName stream;
    private final UUID id;
    private final int segmentCount;
    private final WriterOptions options;
    private final StreamWriter events;
    private ClientLoop.@Nullable Cancellable pingTimer;
    private boolean ended;

    private TransactionWriter(
            LoopResources resources,
            TransactionCalls calls,
            StreamName stream,
            StartedTransaction started,
            StreamFormat format,
            WriterOptions options) {
        this.resources = resources;
        this.calls = calls;
        this.stream = stream;
        this.id = started.id();
        this.segmentCount = started.segments().size();
        this.options = options;
        this.events = new StreamWriter(
                resources, stream, WriteTarget.transaction(stream, id, started.segments(), format), options);
        schedulePing();
    }

    /** Begins a transaction. */
    public static Single<TransactionWriter> begin(LoopResources resources, StreamName stream, WriterOptions options) {
        TransactionCalls calls = new TransactionCalls(resources.controller());
        return openWriter(
                resources,
                () -> new WritableStreamResolver(resources, stream, options).withCreation(() -> {
                    Future<StreamFormat> format = resources.streams().format(stream);
                    return calls.begin(stream, options.lease())
                            // The format lookup fails if it preceded another writer's creation of the stream.
                            .compose(started -> format.recover(cause -> cause instanceof NotFoundException
                                            ? resources.streams().format(stream)
                                            : format)
                                    .map(found ->
                                            new TransactionWriter(resources, calls, stream, started, found, options)));
                }),
                TransactionWriter::abandon);
    }

    /** Resumes a transaction started elsewhere. Its epoch, and therefore its segments, are derived from its ID. */
    public static Single<TransactionWriter> resume(
            LoopResources resources, StreamName stream, UUID id, WriterOptions options) {
        TransactionCalls calls = new TransactionCalls(resources.controller());
        int epoch = (int) (id.getMostSignificantBits() >> 32);
        return openWriter(
                resources,
                () -> calls.status(stream, id)
                        .compose(status -> resources.streams().epochSegments(stream, epoch))
                        .compose(segments -> resources
                                .streams()
                                .format(stream)
                                .map(format -> new TransactionWriter(
                                        resources,
                                        calls,
                                        stream,
                                        new StartedTransaction(id, segments),
                                        format,
                                        options))),
                TransactionWriter::stopPinging);
    }

    /**
     * @param onDisposed receives the transaction if the subscriber has been disposed; otherwise lease renewals would keep
     *     it open
     */
    private static Single<TransactionWriter> openWriter(
            LoopResources resources, Supplier<Future<TransactionWriter>> open, Consumer<TransactionWriter> onDisposed) {
        return Single.create(emitter -> {
            var unused = resources
                    .loop()
                    .single(open)
                    .subscribe(
                            transaction -> {
                                if (emitter.isDisposed()) {
                                    onDisposed.accept(transaction);
                                } else {
                                    emitter.onSuccess(transaction);
                                }
                            },
                            emitter::tryOnError);
        });
    }

    public UUID id() {
        return id;
    }

    public int segmentCount() {
        return segmentCount;
    }

    public StreamWriter events() {
        return events;
    }

    /** Commits the transaction. {@code timeMillis} may be null. */
    public Completable commit(@Nullable Long timeMillis) {
        return events.close()
                .andThen(resources
                        .loop()
                        .completable(() -> calls.commit(
                                        stream, id, options.name(), timeMillis == null ? NO_TIME : timeMillis)
                                .onSuccess(done -> stopPinging())));
    }

    /** Prepares the transaction; see {@link Transaction#prepare}. {@code timeMillis} may be null. */
    public Completable prepare(String owner, long number, @Nullable Long timeMillis) {
        return events.close()
                .andThen(resources
                        .loop()
                        .completable(() -> calls.prepare(
                                        stream,
                                        id,
                                        owner,
                                        number,
                                        timeMillis == null ? "" : options.name(),
                                        timeMillis == null ? NO_TIME : timeMillis)
                                .onSuccess(done -> stopPinging())));
    }

    public Completable abort() {
        return resources
                .loop()
                .completable(() -> calls.abort(stream, id).onSuccess(done -> stopPinging()))
                .doOnComplete(events::discard);
    }

    /**
     * Aborts the transaction if it is open. If the abort fails, the transaction expires with its lease. Must not be
     * used for transactions shared with other writers.
     */
    public void abandon() {
        resources.loop().execute(() -> {
            if (!ended) {
                stopPinging();
                events.discard();
                var unused = calls.abort(stream, id);
            }
        });
    }

    /** Stops renewing the lease. */
    public Completable release() {
        return resources.loop().completable(() -> {
            stopPinging();
            events.discard();
            return Future.succeededFuture();
        });
    }

    public Single<Transaction.Status> status() {
        return resources.loop().single(() -> calls.status(stream, id));
    }

    private void schedulePing() {
        if (!ended) {
            pingTimer = resources.loop().schedule(pingInterval(options.lease()), this::ping);
        }
    }

    /** Returns the lease renewal interval. It grows with the lease, but always allows at least two pings per lease. */
    static Duration pingInterval(Duration lease) {
        return Duration.ofMillis(Math.round(lease.toMillis() / Math.max(2, Math.sqrt(lease.toMillis() / 1000.0))));
    }

    private void ping() {
        calls.ping(stream, id, options.lease())
                .onComplete(
                        open -> {
                            if (open) {
                                schedulePing();
                            }
                        },
                        cause -> schedulePing());
    }

    private void stopPinging() {
        ended = true;
        if (pingTimer != null) {
            pingTimer.cancel();
        }
    }
}
