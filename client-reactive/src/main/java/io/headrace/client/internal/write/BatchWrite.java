/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.Serializer;
import io.headrace.client.StreamRecord;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.core.SingleEmitter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Writes several records and emits one result when all of them have an outcome. Thread-safe. */
public final class BatchWrite {
    private final SingleEmitter<List<EventPointer>> emitter;
    private final EventPointer[] pointers;
    private final AtomicInteger remaining;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    private BatchWrite(SingleEmitter<List<EventPointer>> emitter, int size) {
        this.emitter = emitter;
        this.pointers = new EventPointer[size];
        this.remaining = new AtomicInteger(size);
    }

    /** Creates a write that emits the pointers of the records, in the same order. */
    public static <T> Single<List<EventPointer>> of(
            StreamWriter writer, List<StreamRecord<T>> records, Serializer<T> serializer) {
        return records.isEmpty()
                ? Single.just(List.of())
                : writer.loop().createSingle(emitter -> new BatchWrite(emitter, records.size())
                        .offer(writer, records, serializer));
    }

    private <T> void offer(StreamWriter writer, List<StreamRecord<T>> records, Serializer<T> serializer) {
        List<PendingEvent> events = new ArrayList<>(records.size());
        long bytes = 0;
        for (StreamRecord<T> record : records) {
            PendingEvent event = PendingEvent.of(record, serializer, new ElementCallback(events.size()));
            bytes += event.heldBytes();
            events.add(event);
        }
        OverloadedException error = writer.checkCapacity(bytes);
        if (error == null) {
            events.forEach(writer::offerUnchecked);
        } else {
            emitter.tryOnError(error);
        }
    }

    private void countDown() {
        if (remaining.decrementAndGet() == 0) {
            Throwable cause = failure.get();
            if (cause == null) {
                emitter.onSuccess(List.of(pointers));
            } else {
                emitter.tryOnError(cause);
            }
        }
    }

    private final class ElementCallback implements PendingEvent.Callback {
        private final int index;

        ElementCallback(int index) {
            this.index = index;
        }

        @Override
        public boolean needsPointer() {
            return true;
        }

        @Override
        public void onLocated(EventPointer pointer) {
            pointers[index] = pointer;
        }

        @Override
        public void onDurable(long heldBytes) {
            countDown();
        }

        @Override
        public void onFailed(HeadraceException cause) {
            failure.compareAndSet(null, cause);
            countDown();
        }

        @Override
        public void onRejected(IllegalArgumentException cause) {
            failure.compareAndSet(null, cause);
            countDown();
        }

        @Override
        public boolean hasFailed() {
            return failure.get() != null;
        }
    }
}
