/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.reactivex.rxjava3.core.FlowableSubscriber;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;

/**
 * Passes events from the client's event loop to a blocking Spark thread. Requests more while fewer than
 * {@value #MAX_BYTES} bytes are queued. The consumer drains the whole queue in one step, so twice that amount may be in
 * memory.
 */
final class EventQueue<T> implements FlowableSubscriber<T>, AutoCloseable {
    private static final int MAX_BYTES = 2 << 20;

    private final ToIntFunction<T> size;
    private @Nullable Subscription subscription;

    /** Confined to the consumer thread. */
    private Deque<T> taken = new ArrayDeque<>();

    // Guarded by this.
    private Deque<T> waiting = new ArrayDeque<>();
    private long waitingBytes;
    private boolean hasEnded;
    private @Nullable Throwable failure;

    /**
     * Creates a queue.
     *
     * @param size returns an event's in-memory size in bytes
     */
    EventQueue(ToIntFunction<T> size) {
        this.size = size;
    }

    @Override
    public void onSubscribe(Subscription to) {
        subscription = to;
        to.request(1);
    }

    @Override
    public void onNext(T event) {
        boolean wantsMore;
        synchronized (this) {
            waiting.add(event);
            waitingBytes += size.applyAsInt(event);
            wantsMore = waitingBytes < MAX_BYTES;
            notifyAll();
        }
        if (wantsMore) {
            request();
        }
    }

    @Override
    public synchronized void onError(Throwable cause) {
        failure = cause;
        hasEnded = true;
        notifyAll();
    }

    @Override
    public synchronized void onComplete() {
        hasEnded = true;
        notifyAll();
    }

    private void request() {
        Subscription to = subscription;
        if (to != null) {
            to.request(1);
        }
    }

    /** Waits for the next event. Returns null after the last event and rethrows client errors. */
    @Nullable
    T next() throws IOException {
        return next(Long.MAX_VALUE);
    }

    /** Like {@link #next()}, but also returns null after a timeout in milliseconds. */
    @Nullable
    T next(long millis) throws IOException {
        if (taken.isEmpty()) {
            try {
                takeWaiting(TimeUnit.MILLISECONDS.toNanos(millis));
            } catch (InterruptedException e) {
                throw Answers.interrupted();
            }
        }
        return taken.poll();
    }

    private void takeWaiting(long nanos) throws IOException, InterruptedException {
        boolean hasStopped;
        long begin = System.nanoTime();
        synchronized (this) {
            long left = nanos;
            while (waiting.isEmpty() && !hasEnded && left > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
                left = nanos - (System.nanoTime() - begin);
            }
            if (waiting.isEmpty() && failure != null) {
                throw Answers.failed(failure);
            }
            Deque<T> empty = taken;
            taken = waiting;
            waiting = empty;
            hasStopped = waitingBytes >= MAX_BYTES;
            waitingBytes = 0;
        }
        if (hasStopped) {
            request();
        }
    }

    @Override
    public void close() {
        Subscription to = subscription;
        if (to != null) {
            to.cancel();
        }
    }
}
