/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * A subscription that emits items on demand, in event loop turns. The subscriber may request and cancel from any
 * thread, and is signalled on its {@link SubscriberContext}. All other work runs on the loop. Instances must be created
 * on the subscribing thread.
 */
public abstract class LoopSubscription<T> implements Subscription {
    /** Limits the length of a turn regardless of demand. */
    private static final int MAX_PER_TURN = 1000;

    private final ClientLoop loop;
    private final SignalDispatcher<T> subscriber;
    private final AtomicLong demand = new AtomicLong();
    private final AtomicBoolean turnScheduled = new AtomicBoolean();
    private volatile boolean done;
    private boolean inTurn;

    protected LoopSubscription(ClientLoop loop, Subscriber<? super T> subscriber) {
        this.loop = loop;
        this.subscriber = new SignalDispatcher<>(loop.subscriberContext(), subscriber);
    }

    /** Starts the subscription. Called once, unless the subscriber has already cancelled. */
    protected abstract void start();

    /** Returns whether an item is available to emit. */
    protected abstract boolean hasNext();

    /** Passes the next item, if any, to {@link #emit}. An exception fails the subscription. */
    protected abstract void emitNext();

    /**
     * Fetches more data if there is demand, and completes the subscription once all items are emitted. Called at the
     * end of each turn, unless the subscriber has cancelled.
     */
    protected abstract void fetchMore();

    /** Releases all resources. Called on termination or cancellation, even if {@link #start} was never called. */
    protected abstract void releaseResources();

    /** Signals {@code onSubscribe} and schedules {@link #start}. May be called from any thread. */
    protected final void begin() {
        subscriber.onSubscribe(this);
        boolean isScheduled = loop.execute(() -> {
            if (loop.isClosing()) {
                fail(ClientLoop.closedError());
            } else if (!done) {
                start();
            }
        });
        if (!isScheduled) {
            fail(ClientLoop.closedError());
        }
    }

    @Override
    public final void request(long number) {
        if (number <= 0) {
            loop.execute(() -> fail(new IllegalArgumentException(
                    "request must be positive (Reactive Streams rule 3.9), got " + number)));
            return;
        }
        demand.getAndAccumulate(number, (a, b) -> a + b < 0 ? Long.MAX_VALUE : a + b);
        wake();
    }

    @Override
    public final void cancel() {
        subscriber.cancel();
        if (!done) {
            done = true;
            loop.execute(this::releaseResources);
        }
    }

    /** Returns whether the subscription has terminated or been cancelled. */
    public final boolean isDone() {
        return done;
    }

    /** Returns the outstanding demand. */
    public final long demand() {
        return demand.get();
    }

    public final boolean hasDemand() {
        return !done && demand.get() > 0;
    }

    /** Schedules a turn, unless called from within one. */
    public final void wake() {
        if (!loop.inLoop() || !inTurn) {
            scheduleTurn();
        }
    }

    /** Schedules another turn. */
    public final void scheduleTurn() {
        if (turnScheduled.compareAndSet(false, true)) {
            loop.execute(this::runTurn);
        }
    }

    private void runTurn() {
        turnScheduled.set(false);
        inTurn = true;
        try {
            int remaining = MAX_PER_TURN;
            boolean isSubscriberReady = subscriber.isIdle();
            while (isSubscriberReady && hasDemand() && hasNext()) {
                if (remaining-- == 0) {
                    scheduleTurn();
                    break;
                }
                emitNext();
            }
            if (!done) {
                fetchMore();
            }
        } catch (Throwable e) {
            fail(e);
        } finally {
            inTurn = false;
        }
    }

    /** Emits an item and decrements the demand. */
    protected final void emit(T item) {
        demand.getAndUpdate(n -> n == Long.MAX_VALUE ? n : n - 1);
        subscriber.onNext(item);
    }

    /** Releases resources and signals completion. */
    protected final void complete() {
        if (!done) {
            done = true;
            releaseResources();
            subscriber.onComplete();
        }
    }

    public final void fail(Throwable cause) {
        if (!done) {
            done = true;
            releaseResources();
            subscriber.onError(cause);
        }
    }
}
