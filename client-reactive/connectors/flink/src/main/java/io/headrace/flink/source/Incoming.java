/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/** Hands a few items over from the client's event loop to a thread that waits for them. */
final class Incoming<T> implements Subscriber<T> {
    /** So that the loop has something to do while the thread is busy. Each item is bounded by the client. */
    private static final int AHEAD = 4;

    /**
     * What the thread gets next.
     *
     * @param item null if it was only woken up
     * @param failure null if there is none
     */
    private record Message<T>(@Nullable T item, @Nullable Throwable failure) {}

    /** Has what was requested, and a message for each time that the thread was woken up. */
    private final BlockingQueue<Message<T>> messages = new LinkedBlockingQueue<>();

    private volatile @Nullable Subscription subscription;

    @Override
    public void onSubscribe(Subscription begun) {
        subscription = begun;
        begun.request(AHEAD);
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
        onError(new IllegalStateException("reading has ended"));
    }

    /** Waits for the next item; null if none came in time, {@link #wakeUp} was called, or the thread interrupted. */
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
            throw new IOException("reading has failed: " + next.failure.getMessage(), next.failure);
        }
        Subscription begun = subscription;
        if (next.item != null && begun != null) {
            begun.request(1);
        }
        return next.item;
    }

    void wakeUp() {
        messages.add(new Message<>(null, null));
    }

    void cancel() {
        Subscription begun = subscription;
        if (begun != null) {
            begun.cancel();
        }
    }
}
