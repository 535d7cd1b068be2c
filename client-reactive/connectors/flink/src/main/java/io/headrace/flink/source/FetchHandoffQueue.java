/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/** Passes items from the client's event loop to a blocking consumer thread. */
final class FetchHandoffQueue<T> implements Subscriber<T> {
    /** Keeps the event loop fetching while the consumer is busy. The client bounds the size of each item. */
    private static final int PREFETCH = 4;

    /**
     * A queue entry.
     *
     * @param item the item, or null for a wakeup or failure
     * @param failure the upstream error, or null
     */
    private record Message<T>(@Nullable T item, @Nullable Throwable failure) {}

    /** Holds the requested items plus one entry per wakeup. */
    private final BlockingQueue<Message<T>> messages = new LinkedBlockingQueue<>();

    private volatile @Nullable Subscription subscription;

    @Override
    public void onSubscribe(Subscription upstream) {
        subscription = upstream;
        upstream.request(PREFETCH);
    }

    @Override
    public void onNext(T item) {
        messages.add(new Message<>(item, null));
    }

    @Override
    public void onError(Throwable failure) {
        messages.add(new Message<>(null, failure));
    }

    @Override
    public void onComplete() {
        onError(new IllegalStateException("segment reader completed unexpectedly"));
    }

    /** Waits for the next item. Returns null on timeout, interrupt or {@link #wakeUp}. */
    @Nullable
    T take(long seconds) throws IOException {
        Message<T> next;
        try {
            next = messages.poll(seconds, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        }
        if (next == null) {
            return null;
        }
        if (next.failure != null) {
            throw new IOException("failed to read events: " + next.failure.getMessage(), next.failure);
        }
        Subscription upstream = subscription;
        if (next.item != null && upstream != null) {
            upstream.request(1);
        }
        return next.item;
    }

    void wakeUp() {
        messages.add(new Message<>(null, null));
    }

    void cancel() {
        Subscription upstream = subscription;
        if (upstream != null) {
            upstream.cancel();
        }
    }
}
