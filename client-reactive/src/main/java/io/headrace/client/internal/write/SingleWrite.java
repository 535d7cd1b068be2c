/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.Serializer;
import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.core.SingleObserver;
import io.reactivex.rxjava3.disposables.Disposable;
import io.reactivex.rxjava3.exceptions.Exceptions;
import io.reactivex.rxjava3.plugins.RxJavaPlugins;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes one event per subscription and emits it once durable. Implemented directly because an instance is created per
 * event, and the allocations of general-purpose operators would dominate the per-event cost.
 */
public final class SingleWrite<T> extends Single<T> {
    private final StreamWriter writer;
    private final T event;
    private final Function<PendingEvent.Callback, PendingEvent> factory;

    private SingleWrite(StreamWriter writer, T event, Function<PendingEvent.Callback, PendingEvent> factory) {
        this.writer = writer;
        this.event = event;
        this.factory = factory;
    }

    /** Creates a write for one event. Without a routing key, the event may go to any segment. */
    public static <T> Single<T> of(
            StreamWriter writer, @Nullable String routingKey, T event, Serializer<T> serializer) {
        return RxJavaPlugins.onAssembly(new SingleWrite<>(
                writer, event, callback -> PendingEvent.of(routingKey, serializer.serialize(event), callback)));
    }

    /** Creates a write for one record. */
    public static <T> Single<StreamRecord<T>> of(
            StreamWriter writer, StreamRecord<T> record, Serializer<T> serializer) {
        return of(writer, record, callback -> PendingEvent.of(record, serializer, callback));
    }

    /** Creates a write that stores the event from {@code factory} and then emits {@code result}. */
    public static <T> Single<T> of(
            StreamWriter writer, T result, Function<PendingEvent.Callback, PendingEvent> factory) {
        return RxJavaPlugins.onAssembly(new SingleWrite<>(writer, result, factory));
    }

    @Override
    protected void subscribeActual(SingleObserver<? super T> downstream) {
        SingleObserver<? super T> observer = writer.loop().subscriberContext().bind(downstream);
        WriteCallback<T> callback = new WriteCallback<>(event, observer);
        observer.onSubscribe(callback);
        if (callback.isDisposed()) {
            return;
        }
        PendingEvent pending;
        try {
            pending = factory.apply(callback);
        } catch (Throwable e) {
            Exceptions.throwIfFatal(e);
            callback.error(e);
            return;
        }
        writer.offer(pending);
    }

    /** Forwards the result to the observer. The boolean value becomes true on termination or disposal. */
    private static final class WriteCallback<T> extends AtomicBoolean implements PendingEvent.Callback, Disposable {
        private static final long serialVersionUID = 1L;

        private final transient T event;
        private final transient SingleObserver<? super T> observer;

        WriteCallback(T event, SingleObserver<? super T> observer) {
            this.event = event;
            this.observer = observer;
        }

        @Override
        public void onDurable(long heldBytes) {
            if (!getAndSet(true)) {
                observer.onSuccess(event);
            }
        }

        @Override
        public void onFailed(HeadraceException cause) {
            error(cause);
        }

        @Override
        public void onRejected(IllegalArgumentException cause) {
            error(cause);
        }

        void error(Throwable cause) {
            if (!getAndSet(true)) {
                observer.onError(cause);
            }
        }

        @Override
        public void dispose() {
            set(true);
        }

        @Override
        public boolean isDisposed() {
            return get();
        }
    }
}
