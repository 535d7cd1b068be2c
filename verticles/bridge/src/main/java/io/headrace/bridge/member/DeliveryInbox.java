/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.FeedLoop;
import io.headrace.client.Delivery;
import io.reactivex.rxjava3.core.FlowableSubscriber;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;

/** Passes a member's deliveries from the client's event loop to that of its pool, many with each task. */
final class DeliveryInbox implements FlowableSubscriber<Delivery<byte[]>> {
    private final FeedLoop loop;
    private final WorkerPool pool;
    private final Queue<Delivery<byte[]>> arrived = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile boolean isClosed;

    // Confined to the pool's event loop.
    private @Nullable Subscription upstream;
    private int requested;

    DeliveryInbox(FeedLoop loop, WorkerPool pool) {
        this.loop = loop;
        this.pool = pool;
    }

    /** Ensures that the given number of deliveries is on order. */
    void order(int count) {
        if (upstream != null && !isClosed && count > requested) {
            int missing = count - requested;
            requested = count;
            upstream.request(missing);
        }
    }

    /** Runs a task that returns deliveries, and then leaves the group. */
    void close(Runnable releaser) {
        isClosed = true;
        releaser.run();
        drain();
        if (upstream != null) {
            upstream.cancel();
        }
    }

    @Override
    public void onSubscribe(Subscription subscription) {
        loop.execute(() -> {
            upstream = subscription;
            if (isClosed) {
                subscription.cancel();
            } else {
                pool.dispatch();
            }
        });
    }

    @Override
    public void onNext(Delivery<byte[]> delivery) {
        if (isClosed) {
            // The next member would attribute an unanswered delivery to a crash.
            delivery.release();
            return;
        }
        arrived.add(delivery);
        if (isScheduled.compareAndSet(false, true)) {
            loop.execute(this::drain);
        }
    }

    private void drain() {
        isScheduled.set(false);
        for (Delivery<byte[]> next = arrived.poll(); next != null; next = arrived.poll()) {
            requested--;
            if (isClosed) {
                next.release();
            } else {
                pool.add(next);
            }
        }
        pool.dispatch();
    }

    @Override
    public void onError(Throwable cause) {
        loop.execute(() -> pool.fail(cause));
    }

    @Override
    public void onComplete() {
        loop.execute(pool::complete);
    }
}
