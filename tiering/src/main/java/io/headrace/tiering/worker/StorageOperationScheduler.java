/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.platform.DaemonThreads;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a storage's operations in FIFO order, subject to worker and memory limits. Other operations wait in a bounded
 * queue. Thread-safe; only {@link #close} blocks.
 */
final class StorageOperationScheduler implements AutoCloseable {
    private static final long KEEP_ALIVE_SECONDS = 30;
    private static final long CLOSE_TIMEOUT_SECONDS = 2;

    private final String storage;
    private final StorageOptions options;
    private final ThreadPoolExecutor workers;
    private final DeadlineTimer timer;

    /** Guarded by this. */
    private final ArrayDeque<StorageOperation<?>> waiting = new ArrayDeque<>();

    private final Set<StorageOperation<?>> running = new HashSet<>();
    private long bytesWaiting;
    private long bytesInFlight;
    private boolean closed;

    /** @param storage the storage name used in messages */
    StorageOperationScheduler(String storage, StorageOptions options, DeadlineTimer timer) {
        this.storage = storage;
        this.options = options;
        // At most one operation per worker is dispatched, so tasks never wait long in this queue.
        this.workers = new ThreadPoolExecutor(
                options.workers(),
                options.workers(),
                KEEP_ALIVE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.factory("tiering-worker"));
        workers.allowCoreThreadTimeOut(true);
        this.timer = timer;
    }

    /** Queues an operation to run when capacity is available, or fails it if it cannot be admitted. */
    void submit(StorageOperation<?> operation) {
        StorageException rejection = admit(operation);
        if (rejection == null) {
            dispatch();
            return;
        }
        operation.cleanUp();
        operation.fail(rejection);
    }

    /** Runs a short task on a worker, bypassing the limits. Tasks are rejected after {@link #close}. */
    void execute(Runnable task) {
        workers.execute(task);
    }

    private synchronized @Nullable StorageException admit(StorageOperation<?> operation) {
        if (closed) {
            return unavailable(operation.description() + " was not attempted: the storage is closed");
        }
        if (operation.weight().memoryBytes() > options.maxBytesInFlight()) {
            return new StorageException(
                    StorageException.Kind.BAD_REQUEST,
                    operation.description() + " requires " + operation.weight().memoryBytes()
                            + " bytes of memory, but the limit is " + options.maxBytesInFlight()
                            + "; split it into smaller parts");
        }
        if (waiting.size() >= options.maxWaiting()
                || bytesWaiting + operation.weight().memoryBytes() > options.maxBytesInFlight()) {
            return unavailable(operation.description() + " was not attempted: the queue is full (" + waiting.size()
                    + " operations, " + bytesWaiting + " bytes); reduce the load and retry");
        }
        long millis = options.deadlineMillis(operation.weight().transferBytes());
        operation.setTimeoutTask(timer.schedule(() -> expire(operation, millis), millis));
        waiting.add(operation);
        bytesWaiting += operation.weight().memoryBytes();
        return null;
    }

    /** Holds the lock throughout, so that {@link #close} cannot shut down the workers before they accept an operation. */
    private synchronized void dispatch() {
        while (!waiting.isEmpty() && fits(waiting.element())) {
            StorageOperation<?> next = waiting.remove();
            bytesWaiting -= next.weight().memoryBytes();
            running.add(next);
            bytesInFlight += next.weight().memoryBytes();
            workers.execute(() -> run(next));
        }
    }

    private boolean fits(StorageOperation<?> operation) {
        return !closed
                && running.size() < options.workers()
                && bytesInFlight + operation.weight().memoryBytes() <= options.maxBytesInFlight();
    }

    private void run(StorageOperation<?> operation) {
        try {
            operation.run();
        } finally {
            operation.cleanUp();
            synchronized (this) {
                running.remove(operation);
                bytesInFlight -= operation.weight().memoryBytes();
            }
            dispatch();
        }
    }

    private void expire(StorageOperation<?> operation, long millis) {
        boolean wasQueued;
        synchronized (this) {
            wasQueued = waiting.remove(operation);
            bytesWaiting -= wasQueued ? operation.weight().memoryBytes() : 0;
        }
        StorageException timeout = unavailable(operation.description() + " timed out after " + millis + " ms"
                + (wasQueued
                        ? " and was not attempted because earlier operations are stalled"
                        : " and the outcome is unknown")
                + "; check that " + storage + " is reachable and retry");
        if (wasQueued) {
            operation.cleanUp();
        }
        operation.abort(timeout);
        dispatch();
    }

    /** Fails all queued and running operations, and waits briefly for the workers to stop. */
    @Override
    public void close() {
        List<StorageOperation<?>> dropped;
        List<StorageOperation<?>> interrupted;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            dropped = new ArrayList<>(waiting);
            waiting.clear();
            interrupted = new ArrayList<>(running);
        }
        for (StorageOperation<?> operation : dropped) {
            operation.cleanUp();
            operation.fail(unavailable(operation.description() + " was not attempted: the storage was closed"));
        }
        for (StorageOperation<?> operation : interrupted) {
            operation.abort(unavailable(operation.description()
                    + " was interrupted because the storage was closed; the outcome is unknown"));
        }
        timer.close();
        workers.shutdown();
        try {
            workers.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static StorageException unavailable(String message) {
        return new StorageException(StorageException.Kind.UNAVAILABLE, message);
    }
}
