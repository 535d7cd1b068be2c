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
 * Passes events from the client's loop to a peer, as many as it has permits for and as its socket can take. Everything
 * but {@link #onNext} happens on the event loop of the peer's connection.
 *
 * @param <M> the message that an event is converted into, on the client's loop
 */
final class EventFlow<M> implements FlowableSubscriber<Event<byte[]>> {
    /**
     * A batch ends with the message that brings it to this size. The next one comes when the peer has taken it. The
     * signal of Vert.x is not enough: it calls a socket full only when sixteen messages wait, however large they are.
     */
    static final int BATCH_BYTES = 128 << 10;

    /** Most events of a batch. */
    private static final int MAX_BATCH = 64;

    /** Options for a peer that reads nothing else. */
    static final ReaderOptions READING = reading(BATCH_BYTES);

    /** Receives the events of a flow. */
    interface Sink<M> {
        /** The peer's connection. */
        Channel channel();

        /** Size of a message, in bytes or characters. On the client's loop. */
        int lengthOf(M message);

        /** Size at which the next batch ends, as {@link #lengthOf} measures it. */
        default int batchBytes() {
            return BATCH_BYTES;
        }

        /** Whether the peer takes less than it is sent; {@link EventFlow#pump} is to be called when it has caught up. */
        boolean isFull();

        /** Sends a message. Completes when the peer's socket has taken all of it, or never will. */
        Future<Void> event(M message);

        /** Called when everything has been read. */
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
     * Whether a batch is on its way to the peer. Until its last event has arrived, the next three fields belong to the
     * client's loop.
     */
    private boolean isBatchInFlight;

    /** Size at which the batch is complete. */
    private int batchBytes;

    /** Number of events that the batch can still take. */
    private int left;

    /** Size of the batch so far. */
    private long bytes;

    /** Completes when the peer has taken the last large event. */
    private Future<Void> fetching = Future.succeededFuture();

    EventFlow(Context context, LargeEvents large, Function<Event<byte[]>, M> form, Sink<M> sink) {
        this.context = context;
        this.large = large;
        this.form = form;
        this.sink = sink;
    }

    /**
     * Options that keep little in the server's memory: little is fetched ahead, and an event larger than a batch comes
     * without its value, which is then fetched by itself.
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

    /** Allows this many more events; {@link Long#MAX_VALUE} means without end. */
    void permit(long more) {
        add(more);
        pump();
    }

    private void add(long more) {
        permits = permits + more < 0 ? Long.MAX_VALUE : permits + more;
    }

    /** Asks for the next batch, if there are permits and the socket is not full. */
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

    /** Ends the flow: no more events are delivered. */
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
            // It is larger than a batch may be, so it ends this one.
            context.runOnContext(nothing -> fetch(event));
            return;
        }
        M message = form.apply(event);
        // The message is larger than the event: its position names all segments.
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
                // The event overlaps a range that an operator has skipped. It uses no permit.
                add(1);
                return Future.succeededFuture();
            }
            return Future.failedFuture(cause);
        });
    }

    /** Completes also if the connection ends before the peer has taken it. */
    private Future<Void> deliver(M message) {
        return isOver ? Future.succeededFuture() : sink.event(message).otherwiseEmpty();
    }

    /** The peer has taken a whole batch, and gets the next one when its quota allows that. */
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
                // A large event before the damage may still be in flight.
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
