/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.Serializer;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.core.SingleEmitter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Writes several records and emits one result when all of them have an outcome. Thread-safe. */
public final class BatchWrite {
    private final SingleEmitter<List<WriteResult>> emitter;
    private final WriteResult[] results;
    private final AtomicInteger remaining;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    private BatchWrite(SingleEmitter<List<WriteResult>> emitter, int size) {
        this.emitter = emitter;
        this.results = new WriteResult[size];
        Arrays.fill(results, DurableWrite.UNLOCATED);
        this.remaining = new AtomicInteger(size);
    }

    /** Creates a write that emits the results of the records, in the same order. */
    public static <T> Single<List<WriteResult>> of(
            StreamWriter writer, List<StreamRecord<T>> records, Serializer<T> serializer) {
        return records.isEmpty()
                ? Single.just(List.of())
                : writer.loop()
                        .createSingle(
                                emitter -> new BatchWrite(emitter, records.size()).offer(writer, records, serializer));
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
                emitter.onSuccess(List.of(results));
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
            results[index] = DurableWrite.at(pointer);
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
