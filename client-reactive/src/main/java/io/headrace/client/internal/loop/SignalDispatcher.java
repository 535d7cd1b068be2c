/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import io.headrace.client.ClosedException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/**
 * Passes the signals of a {@link LoopSubscription} to its subscriber, on the subscriber's context. Signals are direct
 * calls if that context shares the loop's thread, and are queued otherwise.
 *
 * <p>The queue holds only requested items. The subscription starts emitting only while the queue {@link #isIdle is
 * empty}, so even with unbounded demand it holds no more than the data that was already fetched.
 */
final class SignalDispatcher<T> {
    /** Limits the length of a task, so that the context's other handlers also run, such as an undeployment. */
    private static final long MAX_TASK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final SubscriberContext context;
    private final Subscriber<? super T> subscriber;
    private final Consumer<T> onNext;
    private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();

    /** The number of queued signals, including the one being delivered. Never returns to zero after an abort. */
    private final AtomicInteger pending = new AtomicInteger();

    private volatile @Nullable LoopSubscription<T> source;
    private volatile boolean isCancelled;

    SignalDispatcher(SubscriberContext context, Subscriber<? super T> subscriber) {
        this.context = context;
        this.subscriber = subscriber;
        this.onNext = subscriber::onNext;
    }

    void onSubscribe(LoopSubscription<T> subscription) {
        source = subscription;
        subscriber.onSubscribe(subscription);
    }

    /** Returns whether all signals have been delivered. If not, the subscription gets a turn once they are. */
    boolean isIdle() {
        return pending.get() == 0;
    }

    /** Discards the queued signals. */
    void cancel() {
        isCancelled = true;
    }

    void onNext(T item) {
        if (isIdle() && context.inThread()) {
            context.signalInline(onNext, item);
        } else {
            enqueue(() -> subscriber.onNext(item));
        }
    }

    void onComplete() {
        terminate(() -> ClientLoop.invokeSafely(Subscriber::onComplete, subscriber));
    }

    void onError(Throwable cause) {
        terminate(() -> ClientLoop.invokeSafely(subscriber::onError, cause));
    }

    private void terminate(Runnable signal) {
        if (isIdle() && context.inThread()) {
            context.signalInline(Runnable::run, signal);
        } else {
            enqueue(signal);
        }
    }

    private void enqueue(Runnable signal) {
        queue.add(signal);
        if (pending.getAndIncrement() == 0) {
            scheduleDrain();
        }
    }

    private void scheduleDrain() {
        if (!context.trySchedule(this::drain)) {
            abort(new ClosedException("the subscriber's Vert.x context is closed"));
        }
    }

    private void drain() {
        long startNanos = System.nanoTime();
        do {
            if (isCancelled) {
                queue.clear();
                return;
            }
            try {
                queue.remove().run();
            } catch (Throwable e) {
                abort(e);
                return;
            }
            if (pending.decrementAndGet() == 0) {
                LoopSubscription<T> subscription = source;
                if (subscription != null && !subscription.isDone()) {
                    subscription.scheduleTurn();
                }
                return;
            }
        } while (System.nanoTime() - startNanos < MAX_TASK_NANOS);
        scheduleDrain();
    }

    private void abort(Throwable cause) {
        boolean wasCancelled = isCancelled;
        LoopSubscription<T> subscription = source;
        if (subscription != null) {
            subscription.cancel();
        }
        queue.clear();
        if (!wasCancelled) {
            ClientLoop.invokeSafely(subscriber::onError, cause);
        }
    }
}
