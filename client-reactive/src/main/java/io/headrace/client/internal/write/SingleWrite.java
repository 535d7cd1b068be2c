/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceException;
import io.headrace.client.Serializer;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.core.SingleObserver;
import io.reactivex.rxjava3.disposables.Disposable;
import io.reactivex.rxjava3.exceptions.Exceptions;
import io.reactivex.rxjava3.plugins.RxJavaPlugins;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes one event per subscription and emits a result once it is durable. Implemented directly because an instance is
 * created per event, and the allocations of general-purpose operators would dominate the per-event cost.
 */
public final class SingleWrite extends Single<WriteResult> {
    private final StreamWriter writer;
    private final Function<PendingEvent.Callback, PendingEvent> factory;

    private final boolean needsPointer;

    private SingleWrite(
            StreamWriter writer, boolean needsPointer, Function<PendingEvent.Callback, PendingEvent> factory) {
        this.writer = writer;
        this.needsPointer = needsPointer;
        this.factory = factory;
    }

    /** Creates a write that emits the event's pointer. Without a routing key, the event may go to any segment. */
    public static <T> Single<WriteResult> of(
            StreamWriter writer, @Nullable String routingKey, T event, Serializer<T> serializer) {
        return located(writer, callback -> PendingEvent.of(routingKey, serializer.serialize(event), callback));
    }

    /** Creates a write that emits the record's pointer. */
    public static <T> Single<WriteResult> of(StreamWriter writer, StreamRecord<T> record, Serializer<T> serializer) {
        return located(writer, callback -> PendingEvent.of(record, serializer, callback));
    }

    private static Single<WriteResult> located(
            StreamWriter writer, Function<PendingEvent.Callback, PendingEvent> factory) {
        return RxJavaPlugins.onAssembly(new SingleWrite(writer, true, factory));
    }

    /** Creates a write whose result has no pointer. */
    public static Single<WriteResult> unlocated(
            StreamWriter writer, Function<PendingEvent.Callback, PendingEvent> factory) {
        return RxJavaPlugins.onAssembly(new SingleWrite(writer, false, factory));
    }

    @Override
    protected void subscribeActual(SingleObserver<? super WriteResult> downstream) {
        SingleObserver<? super WriteResult> observer =
                writer.loop().subscriberContext().bind(downstream);
        WriteCallback callback = new WriteCallback(needsPointer, observer);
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
    private static final class WriteCallback extends AtomicBoolean implements PendingEvent.Callback, Disposable {
        private static final long serialVersionUID = 1L;

        private transient WriteResult result = DurableWrite.UNLOCATED;
        private final boolean needsPointer;
        private final transient SingleObserver<? super WriteResult> observer;

        WriteCallback(boolean needsPointer, SingleObserver<? super WriteResult> observer) {
            this.needsPointer = needsPointer;
            this.observer = observer;
        }

        @Override
        public boolean needsPointer() {
            return needsPointer;
        }

        @Override
        public void onLocated(EventPointer pointer) {
            result = DurableWrite.at(pointer);
        }

        @Override
        public void onDurable(long heldBytes) {
            if (!getAndSet(true)) {
                observer.onSuccess(result);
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
