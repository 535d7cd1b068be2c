/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import io.headrace.client.internal.vertx.ApplicationContexts;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.CompletableObserver;
import io.reactivex.rxjava3.core.SingleObserver;
import io.reactivex.rxjava3.disposables.Disposable;
import io.vertx.core.Context;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The place where a subscriber is signalled: the Vert.x context on which it subscribed or, without one, the thread that
 * produces the signal. Thread-safe.
 */
public final class SubscriberContext {
    static final SubscriberContext NONE = new SubscriberContext(null);

    private final @Nullable Context context;

    private SubscriberContext(@Nullable Context context) {
        this.context = context;
    }

    /** Returns the calling thread's context. */
    static SubscriberContext current() {
        Context current = Vertx.currentContext();
        return current == null ? NONE : new SubscriberContext(current);
    }

    /** Returns whether the calling thread may signal the subscriber. */
    boolean inThread() {
        return context == null || ApplicationContexts.inThread(context);
    }

    /** Passes a signal to {@code receiver} on the calling thread, with the subscriber's context as the current one. */
    <T> void signalInline(Consumer<? super T> receiver, T signal) {
        if (context == null) {
            receiver.accept(signal);
        } else {
            ApplicationContexts.runAs(context, () -> receiver.accept(signal));
        }
    }

    /** Queues a task on the context. Returns false if there is none, or if it no longer runs tasks. */
    boolean trySchedule(Runnable task) {
        if (context == null) {
            return false;
        }
        try {
            context.runOnContext(ignored -> task.run());
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /**
     * Runs {@code task} on the context, immediately if the caller is on its thread. If the context has closed, the task
     * runs on the calling thread, because a dropped result would leave its observer waiting forever.
     */
    public void run(Runnable task) {
        if (inThread()) {
            signalInline(Runnable::run, task);
        } else if (!trySchedule(() -> ClientLoop.invokeSafely(Runnable::run, task))) {
            task.run();
        }
    }

    /**
     * On a virtual-thread context, subscribes to {@code source} in a task of its own. Otherwise, a call of {@code await}
     * would also suspend the signals that are queued behind it.
     */
    public Completable allowAwait(Completable source) {
        if (context == null || context.threadingModel() != ThreadingModel.VIRTUAL_THREAD) {
            return source;
        }
        return Completable.create(started -> {
                    if (!trySchedule(started::onComplete)) {
                        started.onComplete();
                    }
                })
                .andThen(source);
    }

    /** Returns an observer that signals {@code observer} on this context. */
    public <T> SingleObserver<T> bind(SingleObserver<T> observer) {
        return context == null
                ? observer
                : new BoundObserver<>(observer::onSubscribe, observer::onSuccess, () -> {}, observer::onError);
    }

    /** Returns an observer that signals {@code observer} on this context. */
    CompletableObserver bind(CompletableObserver observer) {
        return context == null
                ? observer
                : new BoundObserver<>(observer::onSubscribe, value -> {}, observer::onComplete, observer::onError);
    }

    /** Forwards a result to the context, and discards it if the observer is disposed in the meantime. */
    private final class BoundObserver<T> implements SingleObserver<T>, CompletableObserver, Disposable {
        private final Consumer<Disposable> onSubscribe;
        private final Consumer<T> onSuccess;
        private final Runnable onComplete;
        private final Consumer<Throwable> onError;
        private volatile Disposable upstream = Disposable.disposed();
        private volatile boolean isDisposed;

        BoundObserver(
                Consumer<Disposable> onSubscribe,
                Consumer<T> onSuccess,
                Runnable onComplete,
                Consumer<Throwable> onError) {
            this.onSubscribe = onSubscribe;
            this.onSuccess = onSuccess;
            this.onComplete = onComplete;
            this.onError = onError;
        }

        @Override
        public void onSubscribe(Disposable disposable) {
            upstream = disposable;
            onSubscribe.accept(this);
        }

        @Override
        public void onSuccess(T value) {
            terminate(() -> onSuccess.accept(value));
        }

        @Override
        public void onComplete() {
            terminate(onComplete);
        }

        @Override
        public void onError(Throwable cause) {
            terminate(() -> onError.accept(cause));
        }

        private void terminate(Runnable signal) {
            run(() -> {
                if (!isDisposed) {
                    isDisposed = true;
                    signal.run();
                }
            });
        }

        @Override
        public void dispose() {
            isDisposed = true;
            upstream.dispose();
        }

        @Override
        public boolean isDisposed() {
            return isDisposed;
        }
    }
}
