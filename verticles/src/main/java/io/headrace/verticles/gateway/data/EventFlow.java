/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.DamagedDataException;
import io.headrace.client.Event;
import io.headrace.client.ReaderOptions;
import io.headrace.verticles.net.UnsentBytes;
import io.headrace.verticles.quota.Shares;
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
final class EventFlow<M> implements FlowableSubscriber<Event<byte[]>> {
    /**
     * A batch ends once it reaches this size, and the next one starts after it has been written. Vert.x backpressure is
     * not sufficient: it reports a full write queue only at sixteen messages, regardless of their size.
     */
    static final int BATCH_BYTES = 128 << 10;

    /** Maximum number of events per batch. */
    private static final int MAX_BATCH = 64;

    /** Reader options for a peer with a single subscription. */
    static final ReaderOptions READING = reading(BATCH_BYTES);

    /** Receives the events of a flow. */
    interface Sink<M> {
        /** Returns the peer's connection. */
        Channel channel();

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
        Future<Void> event(M message);

        /** Called after the last event. */
        void ended();

        void failed(Throwable cause);
    }

    private final Context context;
    private final LargeEvents large;
    private final Function<Event<byte[]>, M> form;
    private final Sink<M> sink;

    private @Nullable Subscription upstream;
    private boolean isOver;
    private long permits;

    /**
     * Whether a batch is in flight. Until its last event arrives, the next three fields are owned by the client's event
     * loop.
     */
    private boolean isBatchInFlight;

    /** Size limit of the current batch. */
    private int batchBytes;

    /** Number of events that still fit in the current batch. */
    private int left;

    /** Current size of the batch. */
    private long bytes;

    /** Completes when the most recent large event has been sent. */
    private Future<Void> fetching = Future.succeededFuture();

    EventFlow(Context context, LargeEvents large, Function<Event<byte[]>, M> form, Sink<M> sink) {
        this.context = context;
        this.large = large;
        this.form = form;
        this.sink = sink;
    }

    /**
     * Returns reader options that minimize server memory. Read-ahead is small, and the value of an event larger than a
     * batch is fetched separately.
     */
    static ReaderOptions reading(int batchBytes) {
        return ReaderOptions.defaults()
                .withMaxBytesAhead(2 * batchBytes)
                .withMaxValueBytes(batchBytes)
                .withMaxEventBytes(32 << 20);
    }

    void begin(Flowable<Event<byte[]>> events) {
        events.subscribe(this);
    }

    /** Adds permits for the given number of events; {@link Long#MAX_VALUE} means unbounded. */
    void permit(long more) {
        add(more);
        pump();
    }

    private void add(long more) {
        permits = permits + more < 0 ? Long.MAX_VALUE : permits + more;
    }

    /** Requests the next batch if permits are available and the socket is writable. */
    void pump() {
        if (isOver || upstream == null || isBatchInFlight || permits == 0 || sink.isFull()) {
            return;
        }
        isBatchInFlight = true;
        left = (int) Math.min(permits, MAX_BATCH);
        bytes = 0;
        batchBytes = sink.batchBytes();
        permits -= left;
        upstream.request(1);
    }

    /** Cancels the flow. No further events are delivered. */
    void cancel() {
        isOver = true;
        if (upstream != null) {
            upstream.cancel();
        }
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        context.runOnContext(nothing -> {
            upstream = subscription;
            if (isOver) {
                subscription.cancel();
            } else {
                pump();
            }
        });
    }

    @Override
    public void onNext(Event<byte[]> event) {
        left--;
        if (!event.hasValue()) {
            // The event exceeds the batch size, so it ends this batch.
            context.runOnContext(nothing -> fetch(event));
            return;
        }
        M message = form.apply(event);
        // Measure the message, not the event: its position lists all segments.
        bytes += sink.lengthOf(message);
        boolean isLast = left == 0 || bytes >= batchBytes;
        context.runOnContext(nothing -> {
            Future<Void> taken = deliver(message);
            if (isLast) {
                taken.onComplete(done -> arrived());
            }
        });
        if (!isLast && upstream != null) {
            upstream.request(1);
        }
    }

    private void fetch(Event<byte[]> event) {
        fetching = large.inTurn(sink.channel(), event, reservation -> fetch(event, reservation))
                .onComplete(done -> arrived(), this::failed);
    }

    private Future<Void> fetch(Event<byte[]> event, UnsentBytes.Reservation reservation) {
        if (isOver) {
            return Future.succeededFuture();
        }
        long length = event.pointer().length();
        return large.fetch(event, form).compose(message -> reservation.sent(length, deliver(message)), cause -> {
            if (cause instanceof DamagedDataException damage && damage.resumeOffset() >= 0) {
                // The event overlaps a range skipped by an operator, so return its permit.
                add(1);
                return Future.succeededFuture();
            }
            return Future.failedFuture(cause);
        });
    }

    /** Sends a message. The future succeeds even if the connection closes first. */
    private Future<Void> deliver(M message) {
        return isOver ? Future.succeededFuture() : sink.event(message).otherwiseEmpty();
    }

    /** Requests the next batch as soon as the peer's quota allows. */
    private void arrived() {
        Shares.awaitOut(sink.channel()).onComplete(come -> {
            isBatchInFlight = false;
            add(left);
            pump();
        });
    }

    @Override
    public void onError(Throwable cause) {
        context.runOnContext(nothing -> {
            if (cause instanceof DamagedDataException) {
                // A large event preceding the damaged range may still be in flight.
                fetching.onComplete(done -> failed(cause));
            } else {
                failed(cause);
            }
        });
    }

    private void failed(Throwable cause) {
        if (!isOver) {
            cancel();
            sink.failed(cause);
        }
    }

    @Override
    public void onComplete() {
        context.runOnContext(nothing -> fetching.onSuccess(done -> {
            if (!isOver) {
                isOver = true;
                sink.ended();
            }
        }));
    }
}
