/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.StreamRecord;
import io.headrace.connector.RecordSizes;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.core.SingleObserver;
import io.reactivex.rxjava3.disposables.Disposable;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.groups.SinkWriterMetricGroup;

/** Tracks a subtask's unacknowledged events and blocks the task when they reach a byte limit. */
final class InFlightEventTracker {
    /** Approximate memory overhead per event, in bytes. */
    private static final int OVERHEAD_BYTES = 128;

    private final MailboxWaiter task;
    private final long maxBytes;
    private final AtomicLong bytes = new AtomicLong();
    private final Counter sentEvents;
    private final Counter sentBytes;
    private final Counter errors;
    private volatile long lastLatencyMillis;

    InFlightEventTracker(MailboxWaiter task, long maxBytes, SinkWriterMetricGroup metrics) {
        this.task = task;
        this.maxBytes = maxBytes;
        this.sentEvents = metrics.getNumRecordsSendCounter();
        this.sentBytes = metrics.getNumBytesSendCounter();
        this.errors = metrics.getNumRecordsSendErrorsCounter();
        metrics.setCurrentSendTimeGauge(() -> lastLatencyMillis);
    }

    /**
     * Sends an event once there is capacity. One event is always allowed in flight. An asynchronous write failure fails
     * the task.
     */
    void send(Single<?> write, String stream, StreamRecord<byte[]> record) throws InterruptedException {
        long cost = RecordSizes.heldBytes(record) + OVERHEAD_BYTES;
        task.awaitUntil(() -> {
            long held = bytes.get();
            return held == 0 || held + cost <= maxBytes;
        });
        bytes.addAndGet(cost);
        sentEvents.inc();
        sentBytes.inc(RecordSizes.valueBytes(record));
        write.subscribe(new WriteObserver(stream, cost));
    }

    /** Waits until all sent events are durable. */
    void awaitDurable() throws InterruptedException {
        task.awaitUntil(() -> bytes.get() == 0);
    }

    private final class WriteObserver implements SingleObserver<Object> {
        private final String stream;
        private final long cost;
        private final long startNanos = System.nanoTime();

        WriteObserver(String stream, long cost) {
            this.stream = stream;
            this.cost = cost;
        }

        @Override
        public void onSubscribe(Disposable disposable) {}

        @Override
        public void onSuccess(Object result) {
            lastLatencyMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            bytes.addAndGet(-cost);
            task.wakeUp();
        }

        /** Fails the task. The event's bytes are not released, so no checkpoint can treat it as durable. */
        @Override
        public void onError(Throwable cause) {
            task.run(
                    () -> {
                        errors.inc();
                        throw new IOException(
                                "failed to write an event to stream " + stream + ": " + cause.getMessage(), cause);
                    },
                    "Headrace: write failure");
        }
    }
}
