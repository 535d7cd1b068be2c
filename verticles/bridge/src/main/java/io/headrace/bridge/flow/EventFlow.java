/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.client.DamagedDataException;
import io.headrace.client.Event;
import io.headrace.client.ReaderOptions;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.FlowableSubscriber;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;

/**
 * Forwards events from the client's event loop to a peer, subject to the peer's permits and socket backpressure.
 * Everything except {@link #onNext} runs on the connection's event loop.
 *
 * @param <M> the message type that events are converted to on the client's event loop
 */
public final class EventFlow<M> implements FlowableSubscriber<EventFlow.Item<M>> {
    /**
     * A batch ends once it reaches this size, and the next one starts after it has been written. Vert.x backpressure is
     * not sufficient: it reports a full write queue only at sixteen messages, regardless of their size.
     */
    public static final int BATCH_BYTES = 128 << 10;

    /** Maximum number of events per batch. */
    public static final int MAX_BATCH_EVENTS = 64;

    /** Reader options for a peer with a single subscription. */
    public static final ReaderOptions DEFAULT_READER_OPTIONS = readerOptions(BATCH_BYTES);

    /**
     * An event to forward.
     *
     * @param encoder converts the event once its value is available; called on the client's event loop
     */
    record Item<M>(Event<byte[]> event, Function<Event<byte[]>, M> encoder) {}

    /** Receives the events of a flow. */
    public interface Sink<M> {
        /** Returns the peer's connection, or null for an event bus peer. */
        @Nullable
        Channel channel();

        /** Returns a future that completes when the peer's quota allows another batch. */
        Future<Void> awaitQuota();

        /** Returns the size of a message, in bytes or characters. Called on the client's event loop. */
        int lengthOf(M message);

        /** Returns the size limit of the next batch, in the units of {@link #lengthOf}. */
        default int batchBytes() {
            return BATCH_BYTES;
        }

        /**
         * Returns whether the peer is applying backpressure. The sink must call {@link EventFlow#pump} once it has
         * drained.
         */
        boolean isFull();

        /** Sends a message. The future completes when the socket write succeeds or fails. */
        Future<Void> onEvent(M message);

        /** Called after the last event. */
        void onEnd();

        void onFailure(Throwable cause);
    }

    private final Context context;
    private final LargeEventFetcher largeEvents;
    private final Sink<M> sink;

    private @Nullable Subscription upstream;
    private boolean isTerminated;
    private long permits;

    /**
     * Whether a batch is in flight. Until its last event arrives, the next three fields are owned by the client's event
     * loop.
     */
    private boolean isBatchInFlight;

    /** Size limit of the current batch. */
    private int batchBytes;

    /** Number of events that still fit in the current batch. */
    private int remaining;

    /** Current size of the batch. */
    private long bytes;

    /** Completes when the most recent large event has been sent. */
    private Future<Void> pendingFetch = Future.succeededFuture();

    public EventFlow(Context context, LargeEventFetcher largeEvents, Sink<M> sink) {
        this.context = context;
        this.largeEvents = largeEvents;
        this.sink = sink;
    }

    /**
     * Returns reader options that minimize server memory. Read-ahead is small, and the value of an event larger than a
     * batch is fetched separately.
     */
    public static ReaderOptions readerOptions(int batchBytes) {
        return ReaderOptions.defaults()
                .withMaxBytesAhead(2 * batchBytes)
                .withMaxValueBytes(batchBytes)
                .withMaxEventBytes(32 << 20);
    }

    /**
     * Starts forwarding the events.
     *
     * @param encoder converts each event; called on the client's event loop
     */
    public void start(Flowable<Event<byte[]>> events, Function<Event<byte[]>, M> encoder) {
        events.map(event -> new Item<>(event, encoder)).subscribe(this);
    }

    /** Adds permits for the given number of events; {@link Long#MAX_VALUE} means unbounded. */
    public void permit(long count) {
        addPermits(count);
        pump();
    }

    private void addPermits(long count) {
        permits = permits + count < 0 ? Long.MAX_VALUE : permits + count;
    }

    /** Requests the next batch if permits are available and the socket is writable. */
    public void pump() {
        if (isTerminated || upstream == null || isBatchInFlight || permits == 0 || sink.isFull()) {
            return;
        }
        isBatchInFlight = true;
        remaining = (int) Math.min(permits, MAX_BATCH_EVENTS);
        bytes = 0;
        batchBytes = sink.batchBytes();
        permits -= remaining;
        upstream.request(1);
    }

    /** Cancels the flow. No further events are delivered. */
    public void cancel() {
        isTerminated = true;
        if (upstream != null) {
            upstream.cancel();
        }
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        context.runOnContext(nothing -> {
            upstream = subscription;
            if (isTerminated) {
                subscription.cancel();
            } else {
                pump();
            }
        });
    }

    @Override
    public void onNext(Item<M> item) {
        Event<byte[]> event = item.event;
        remaining--;
        if (!event.hasValue() && !event.isTombstone()) {
            // The event exceeds the batch size, so it ends this batch.
            context.runOnContext(nothing -> fetch(item));
            return;
        }
        M message = item.encoder.apply(event);
        // Measure the message, which can be much larger than the event.
        bytes += sink.lengthOf(message);
        boolean isLast = remaining == 0 || bytes >= batchBytes;
        context.runOnContext(nothing -> {
            Future<Void> written = deliver(message);
            if (isLast) {
                written.onComplete(done -> onBatchSent());
            }
        });
        if (!isLast && upstream != null) {
            upstream.request(1);
        }
    }

    private void fetch(Item<M> item) {
        pendingFetch = largeEvents
                .withReservation(sink.channel(), item.event, reservation -> fetch(item, reservation))
                .onComplete(done -> onBatchSent(), this::failed);
    }

    private Future<Void> fetch(Item<M> item, UnsentBytesLimiter.Reservation reservation) {
        if (isTerminated) {
            return Future.succeededFuture();
        }
        long length = item.event.pointer().length();
        return largeEvents
                .fetch(item.event, item.encoder)
                .compose(message -> reservation.trackWrite(length, deliver(message)), cause -> {
                    if (cause instanceof DamagedDataException damage && damage.resumeOffset() >= 0) {
                        // The event overlaps a range skipped by an operator, so return its permit.
                        addPermits(1);
                        return Future.succeededFuture();
                    }
                    return Future.failedFuture(cause);
                });
    }

    /** Sends a message. The future succeeds even if the connection closes first. */
    private Future<Void> deliver(M message) {
        return isTerminated ? Future.succeededFuture() : sink.onEvent(message).otherwiseEmpty();
    }

    /** Requests the next batch as soon as the peer's quota allows. */
    private void onBatchSent() {
        sink.awaitQuota().onComplete(granted -> {
            isBatchInFlight = false;
            addPermits(remaining);
            pump();
        });
    }

    @Override
    public void onError(Throwable cause) {
        context.runOnContext(nothing -> {
            if (cause instanceof DamagedDataException) {
                // A large event preceding the damaged range may still be in flight.
                pendingFetch.onComplete(done -> failed(cause));
            } else {
                failed(cause);
            }
        });
    }

    private void failed(Throwable cause) {
        if (!isTerminated) {
            cancel();
            sink.onFailure(cause);
        }
    }

    @Override
    public void onComplete() {
        context.runOnContext(nothing -> pendingFetch.onSuccess(done -> {
            if (!isTerminated) {
                isTerminated = true;
                sink.onEnd();
            }
        }));
    }
}
