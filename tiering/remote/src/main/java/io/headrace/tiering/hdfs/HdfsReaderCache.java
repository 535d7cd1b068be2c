/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import io.headrace.platform.DaemonThreads;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps recently read files open, because opening one costs a NameNode call. Concurrent positional reads share a stream,
 * which is closed once it has left the cache and its last read has ended. Thread-safe.
 *
 * @param <S> the stream type; closing a stream must not block
 */
final class HdfsReaderCache<S extends Closeable> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HdfsReaderCache.class);

    /** A shared stream. Each caller that receives it must close it once. */
    final class Reader implements AutoCloseable {
        private final S stream;
        private final long length;

        /** The cache and the running reads. */
        private final AtomicInteger references = new AtomicInteger(2);

        private final Future<?> expiry;

        private Reader(String name, S stream, long length) {
            this.stream = stream;
            this.length = length;
            this.expiry = timer.schedule(() -> invalidate(name), lifetime.toMillis(), TimeUnit.MILLISECONDS);
        }

        S stream() {
            return stream;
        }

        @Override
        public void close() {
            if (references.decrementAndGet() == 0) {
                try {
                    stream.close();
                } catch (IOException e) {
                    LOG.debug("Failed to close an HDFS reader", e);
                }
            }
        }
    }

    private final int capacity;
    private final Duration lifetime;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
            1, DaemonThreads.factory("tiering-timer"), new ThreadPoolExecutor.DiscardPolicy());

    /** Least recently used first. Guarded by this. */
    private final Map<String, Reader> readers = new LinkedHashMap<>(16, 0.75f, true);

    /** @param lifetime how long a stream stays cached, whether or not it is used */
    HdfsReaderCache(int capacity, Duration lifetime) {
        this.capacity = capacity;
        this.lifetime = lifetime;
        timer.setRemoveOnCancelPolicy(true);
    }

    /** Returns a file's reader, or null if it has none that can see the bytes before {@code end}. */
    synchronized @Nullable Reader acquire(String name, long end) {
        Reader reader = readers.get(name);
        if (reader == null || reader.length < end) {
            return null;
        }
        reader.references.incrementAndGet();
        return reader;
    }

    /**
     * Takes ownership of a stream, which replaces the file's previous one, and acquires it.
     *
     * @param length the number of bytes that the stream can see
     */
    synchronized Reader add(String name, S stream, long length) {
        invalidate(name);
        Reader reader = new Reader(name, stream, length);
        readers.put(name, reader);
        if (readers.size() > capacity || timer.isShutdown()) {
            invalidate(readers.keySet().iterator().next());
        }
        return reader;
    }

    /** Makes the next read open the file again. */
    synchronized void invalidate(String name) {
        Reader reader = readers.remove(name);
        if (reader != null) {
            reader.expiry.cancel(false);
            reader.close();
        }
    }

    @Override
    public synchronized void close() {
        timer.shutdownNow();
        List.copyOf(readers.keySet()).forEach(this::invalidate);
    }
}
