/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.BatchHandler;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.CompletableObserver;
import io.reactivex.rxjava3.disposables.Disposable;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Calls a handler for one delivery and reports the outcome as an ack or a nack. Completes in both cases, which frees a
 * concurrency slot. May be subscribed only once. Thread-safe.
 */
final class HandlerInvocation<T> extends Completable implements CompletableObserver, Disposable {

    private final PendingDelivery<T> delivery;
    private final BatchHandler<T> handler;
    private final Runnable acknowledge;
    private final Duration timeout;
    private final AtomicBoolean hasEnded = new AtomicBoolean();

    private @Nullable CompletableObserver downstream;
    private volatile @Nullable Disposable upstream;

    /** @param timeout the limit that the dispatcher enforces, for the error message */
    HandlerInvocation(PendingDelivery<T> delivery, BatchHandler<T> handler, Runnable acknowledge, Duration timeout) {
        this.delivery = delivery;
        this.handler = handler;
        this.acknowledge = acknowledge;
        this.timeout = timeout;
    }

    @Override
    protected void subscribeActual(CompletableObserver observer) {
        downstream = observer;
        observer.onSubscribe(this);
        if (isDisposed()) {
            return;
        }
        if (!delivery.tryStart(this::onTimeout)) {
            observer.onComplete();
            return;
        }
        try {
            Objects.requireNonNull(handler.handle(delivery.events), "the handler returned null")
                    .subscribe(this);
        } catch (OutOfMemoryError e) {
            throw e; // not the event's fault, so it must not be skipped
        } catch (Throwable e) {
            // Includes errors that RxJava treats as fatal, such as a stack overflow caused by one event.
            onError(e);
        }
    }

    @Override
    public void onSubscribe(Disposable work) {
        upstream = work;
        if (isDisposed()) {
            work.dispose();
        }
    }

    @Override
    public void onComplete() {
        if (!hasEnded.getAndSet(true)) {
            acknowledge.run();
            Objects.requireNonNull(downstream).onComplete();
        }
    }

    @Override
    public void onError(Throwable cause) {
        if (!hasEnded.getAndSet(true)) {
            reject(cause);
        }
    }

    private void onTimeout() {
        if (!hasEnded.getAndSet(true)) {
            disposeUpstream();
            reject(new TimeoutException("the handler did not complete within " + timeout.toMillis() + " ms"));
        }
    }

    private void reject(Throwable cause) {
        delivery.nack(cause);
        Objects.requireNonNull(downstream).onComplete();
    }

    @Override
    public void dispose() {
        if (!hasEnded.getAndSet(true)) {
            disposeUpstream();
        }
    }

    private void disposeUpstream() {
        Disposable work = upstream;
        if (work != null) {
            work.dispose();
        }
    }

    @Override
    public boolean isDisposed() {
        return hasEnded.get();
    }
}
