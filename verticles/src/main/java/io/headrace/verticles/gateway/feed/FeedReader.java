/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.client.Event;
import io.reactivex.rxjava3.subscribers.DisposableSubscriber;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Passes events from the client's thread to the gateway's event loop, through a queue that is bounded in bytes. */
final class FeedReader extends DisposableSubscriber<Event<byte[]>> implements FeedSource {
    static final long REFRESH_MILLIS = 5_000;

    private final FeedEnvironment environment;
    private final long maxBytes;
    private final Runnable listener;
    private final Queue<FeedEvent> queue = new ConcurrentLinkedQueue<>();

    /** One event is requested while this is below the limit, and none otherwise. */
    private final AtomicLong queuedBytes = new AtomicLong();

    private final AtomicBoolean isSignalled = new AtomicBoolean();
    private volatile boolean isTerminated;
    private volatile @Nullable Throwable failure;
    private @Nullable FeedEvent head;
    private long refreshedMillis;

    /** @param listener called on the event loop when events or the end have arrived */
    FeedReader(FeedEnvironment environment, long maxBytes, Runnable listener) {
        this.maxBytes = maxBytes;
        this.environment = environment;
        this.listener = listener;
        this.refreshedMillis = environment.nowMillis();
    }

    @Override
    protected void onStart() {
        request(1);
    }

    @Override
    public void onNext(Event<byte[]> event) {
        FeedEvent added = new FeedEvent(event);
        boolean hasRoom = queuedBytes.addAndGet(added.memoryBytes()) < maxBytes;
        queue.add(added);
        signal();
        if (hasRoom) {
            request(1);
        }
    }

    @Override
    public void onError(Throwable cause) {
        failure = cause;
        onComplete();
    }

    @Override
    public void onComplete() {
        isTerminated = true;
        signal();
    }

    private void signal() {
        if (isSignalled.compareAndSet(false, true)) {
            environment.execute(() -> {
                isSignalled.set(false);
                if (!isDisposed()) {
                    listener.run();
                }
            });
        }
    }

    @Override
    public @Nullable FeedEvent peek() {
        if (head == null) {
            head = queue.poll();
            if (head != null) {
                stamp(head);
            }
        }
        return head;
    }

    /** Returns whether the read is paused until events are consumed. */
    boolean isFull() {
        return queuedBytes.get() >= maxBytes;
    }

    private void stamp(FeedEvent event) {
        event.receivedMillis = environment.nowMillis();
        if (event.receivedMillis - refreshedMillis >= REFRESH_MILLIS) {
            refreshedMillis = event.receivedMillis;
            event.isRefreshPoint = true;
        }
    }

    @Override
    public void advance() {
        long bytes = head == null ? 0 : head.memoryBytes();
        head = null;
        long remaining = queuedBytes.addAndGet(-bytes);
        if (remaining < maxBytes && remaining + bytes >= maxBytes) {
            request(1);
        }
    }

    @Override
    public Status status() {
        // Read the flag first: no event is added after it is set.
        return isTerminated && peek() == null ? Status.TERMINATED : Status.OPEN;
    }

    @Override
    public @Nullable Throwable failure() {
        return failure;
    }

    @Override
    public void close() {
        dispose();
    }
}
