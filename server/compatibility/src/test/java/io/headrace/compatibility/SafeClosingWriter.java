/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.WriterInternals.field;

import io.pravega.client.segment.impl.SegmentOutputStream;
import io.pravega.client.segment.impl.SegmentSealedException;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.impl.SegmentSelector;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Wraps a Pravega writer so that it can be closed while its stream scales.
 *
 * <p>The Pravega writer resends a sealed segment's unacknowledged events to the successors on a background thread,
 * which races with {@code close()}. If {@code close()} closes a successor first, the thread gives up without removing
 * the sealed segment. {@code close()} then retries that segment in a busy loop, logging each attempt. This wrapper
 * closes the writer only when the thread is idle, while holding the lock that the thread needs.
 */
final class SafeClosingWriter<T> implements EventStreamWriter<T> {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(60);

    private final EventStreamWriter<T> writer;
    private final Object flushLock;
    private final Object sealLock;
    private final SegmentSelector segments;
    private final ThreadPoolExecutor retransmitPool;

    SafeClosingWriter(EventStreamWriter<T> writer) {
        this.writer = writer;
        flushLock = field(writer, "writeFlushLock");
        sealLock = field(writer, "writeSealLock");
        segments = (SegmentSelector) field(writer, "selector");
        retransmitPool = (ThreadPoolExecutor) field(writer, "retransmitPool");
    }

    @Override
    public CompletableFuture<Void> writeEvent(T event) {
        return writer.writeEvent(event);
    }

    @Override
    public CompletableFuture<Void> writeEvent(String routingKey, T event) {
        return writer.writeEvent(routingKey, event);
    }

    @Override
    public CompletableFuture<Void> writeEvents(String routingKey, List<T> events) {
        return writer.writeEvents(routingKey, events);
    }

    @Override
    public EventWriterConfig getConfig() {
        return writer.getConfig();
    }

    @Override
    public void flush() {
        writer.flush();
    }

    @Override
    public void noteTime(long timestamp) {
        writer.noteTime(timestamp);
    }

    @Override
    public void close() {
        long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        while (!tryClose()) {
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException(
                        "writer still has unacknowledged events for a sealed segment: " + segments);
            }
            try {
                TimeUnit.MILLISECONDS.sleep(10);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    /** Closes the writer unless events still have to be resent to successor segments. */
    private boolean tryClose() {
        synchronized (flushLock) {
            synchronized (sealLock) {
                try {
                    for (SegmentOutputStream segment : segments.getWriters().values()) {
                        segment.flush();
                    }
                } catch (SegmentSealedException e) {
                    return false;
                }
                if (retransmitPool.getActiveCount() > 0
                        || !retransmitPool.getQueue().isEmpty()) {
                    return false;
                }
                writer.close();
                return true;
            }
        }
    }
}
