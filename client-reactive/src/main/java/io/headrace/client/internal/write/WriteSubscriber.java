/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.Serializer;
import io.headrace.client.internal.loop.SubscriberContext;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.CompletableEmitter;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.FlowableSubscriber;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscription;

/**
 * Writes a publisher's events with backpressure. Events are requested in small batches while the in-flight bytes are
 * below the writer's limit. Event sizes are unknown in advance, so the limit can be exceeded by one batch.
 */
public final class WriteSubscriber<T> implements FlowableSubscriber<T>, PendingEvent.Callback {
    /** The maximum outstanding upstream demand. */
    private static final int MAX_REQUESTED = 64;

    /**
     * A paused flow resumes when 1/N of the in-flight limit is free. This is enough to batch small events, while the
     * remaining in-flight events keep the segments busy.
     */
    private static final int RESUME_DIVISOR = 16;

    /** The maximum number of in-flight events, which limits the queueing delay of small events. */
    private static final int MAX_IN_FLIGHT = 16_384;

    /** Converts an upstream item to a pending event. */
    @FunctionalInterface
    public interface EventFactory<T> {
        PendingEvent create(T event, PendingEvent.Callback outcome);
    }

    private final EventFactory<? super T> factory;
    private final StreamWriter writer;
    private final CompletableEmitter emitter;

    /** Runs the requests that resume a paused flow, because a publisher may emit on the requesting thread. */
    private final SubscriberContext context;

    private final AtomicReference<@Nullable Subscription> upstream = new AtomicReference<>();

    /** Whether the upstream has terminated or an item could not be written. Further items are ignored. */
    private volatile boolean upstreamEnded;

    private volatile boolean hasFailed;

    private final AtomicReference<@Nullable Throwable> upstreamError = new AtomicReference<>();

    /** The in-flight bytes as measured by {@link #weight}, plus one until the upstream terminates. */
    private final AtomicLong pendingWeight = new AtomicLong(1);

    /** The outstanding upstream demand. Accessed only by the thread that delivers events. */
    private int requested = 1;

    /** Set while requests are suspended until enough events become durable. */
    private final AtomicBoolean isPaused = new AtomicBoolean();

    private WriteSubscriber(EventFactory<? super T> factory, StreamWriter writer, CompletableEmitter emitter) {
        this.factory = factory;
        this.writer = writer;

        this.emitter = emitter;
        this.context = writer.loop().subscriberContext();
    }

    /** Returns a {@link Completable} that writes the events on subscription. */
    public static <T> Completable of(
            Publisher<? extends T> events,
            Function<? super T, @Nullable String> routingKey,
            Serializer<T> serializer,
            StreamWriter writer) {

        return of(
                events,
                (event, outcome) -> PendingEvent.of(routingKey.apply(event), serializer.serialize(event), outcome),
                writer);
    }

    /** Returns a {@link Completable} that, on subscription, converts each item with {@code factory} and writes it. */
    public static <T> Completable of(
            Publisher<? extends T> events, EventFactory<? super T> factory, StreamWriter writer) {

        return writer.loop()
                .createCompletable(emitter ->
                        Flowable.<T>fromPublisher(events).subscribe(new WriteSubscriber<>(factory, writer, emitter)));
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        Objects.requireNonNull(subscription);
        if (!upstream.compareAndSet(null, subscription)) {
            subscription.cancel();
            return;
        }
        emitter.setCancellable(this::cancel);
        subscription.request(requested);
    }

    @Override
    public void onNext(T event) {
        Objects.requireNonNull(event);
        if (upstreamEnded) {
            return; // an earlier item failed, and the cancellation has not reached the upstream yet
        }
        PendingEvent pending;
        try {
            pending = factory.create(event, this);
        } catch (Throwable e) {
            cancel();
            onError(e);
            return;
        }
        long bytes = weight(pending.heldBytes());
        long inFlight = pendingWeight.addAndGet(bytes) - 1;
        writer.offerUnchecked(pending);
        requestMore((writer.maxBytes() - inFlight) / bytes);
    }

    /**
     * Returns an event's weight against the byte limit. Small events are rounded up so that at most
     * {@link #MAX_IN_FLIGHT} fit.
     */
    private long weight(long heldBytes) {
        return Math.max(heldBytes, writer.maxBytes() / MAX_IN_FLIGHT);
    }

    /**
     * Replenishes the upstream demand. Called for each received event.
     *
     * @param capacity the number of additional events of the same size that fit within the limit
     */
    private void requestMore(long capacity) {
        requested--;
        int target = (int) Math.max(0, Math.min(MAX_REQUESTED, capacity));
        if (target > 0 && requested <= target / 2) {
            int more = target - requested;
            requested = target;
            request(more);
        } else if (requested == 0) {
            requested = 1;
            isPaused.set(true);
            resume(); // all events may have become durable in the meantime
        }
    }

    /**
     * Requests one event if the flow is paused and enough capacity is free. That event's arrival triggers further
     * requests.
     */
    private void resume() {
        long threshold = writer.maxBytes() - writer.maxBytes() / RESUME_DIVISOR;
        if (isPaused.get() && pendingWeight.get() - 1 <= threshold && isPaused.compareAndSet(true, false)) {
            context.run(() -> request(1));
        }
    }

    private void request(int events) {
        Subscription flow = upstream.get();
        if (flow != null) {
            flow.request(events);
        }
    }

    @Override
    public void onError(Throwable cause) {
        Objects.requireNonNull(cause);
        if (!upstreamEnded) {
            upstreamError.compareAndSet(null, cause);
            onComplete();
        }
    }

    /** Ignores repeated terminal signals, since some operators complete even after cancellation. */
    @Override
    public void onComplete() {
        if (!upstreamEnded) {
            upstreamEnded = true;
            finish(1);
        }
    }

    @Override
    public void onDurable(long bytes) {

        finish(weight(bytes));
        resume();
    }

    @Override
    public void onFailed(HeadraceException cause) {
        fail(cause);
    }

    @Override
    public void onRejected(IllegalArgumentException cause) {
        fail(cause);
    }

    private void fail(RuntimeException cause) {
        hasFailed = true;
        cancel();
        emitter.tryOnError(cause);
    }

    @Override
    public boolean hasFailed() {
        return hasFailed;
    }

    private void finish(long amount) {
        if (pendingWeight.addAndGet(-amount) == 0) {
            Throwable cause = upstreamError.get();
            if (cause == null) {
                emitter.onComplete();
            } else {
                emitter.tryOnError(cause);
            }
        }
    }

    private void cancel() {
        Subscription flow = upstream.get();
        if (flow != null && !upstreamEnded) {
            flow.cancel();
        }
    }
}
