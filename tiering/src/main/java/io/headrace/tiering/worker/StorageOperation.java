/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import io.headrace.platform.DaemonThreads;
import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.StorageException;
import java.io.IOException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A single storage call, from submission to completion.
 *
 * <p>The callback may complete before the work does. When the deadline expires, the caller is notified, but the worker
 * may be stuck in a system call. Until it returns, the operation keeps its worker and buffers and counts against the
 * limits.
 */
final class StorageOperation<T> {
    private static final Logger LOG = LoggerFactory.getLogger(StorageOperation.class);

    /** The blocking part of an operation, which runs on a worker. */
    interface Work<T> {
        T run() throws IOException;
    }

    /** Describes the operation in messages. */
    private final String description;

    private final OperationWeight weight;
    private final CallbackExecutor executor;
    private final Callback<T> callback;
    private final Work<T> work;
    private final Consumer<? super T> discard;
    private final Runnable release;

    /** Whether the result has been delivered or is being delivered. Guarded by this. */
    private boolean completed;

    /** Held while interrupting the worker, which may block for as long as the worker is stuck. */
    private final Object interruptLock = new Object();

    /** The thread currently running the operation. Guarded by {@link #interruptLock}. */
    private @Nullable Thread worker;

    /** Set before any worker sees the operation. */
    private @Nullable Future<?> timeoutTask;

    /**
     * @param description describes the operation in messages, for example "reading chunk a/b"
     * @param discard disposes of a result that arrives after the deadline
     * @param release releases the input buffers; called once when the operation has finished
     */
    StorageOperation(
            String description,
            OperationWeight weight,
            CallbackExecutor executor,
            Callback<T> callback,
            Work<T> work,
            Consumer<? super T> discard,
            Runnable release) {
        this.description = description;
        this.weight = weight;
        this.executor = executor;
        this.callback = callback;
        this.work = work;
        this.discard = discard;
        this.release = release;
    }

    String description() {
        return description;
    }

    OperationWeight weight() {
        return weight;
    }

    /** @param timeoutTask the task that fails the operation at its deadline */
    void setTimeoutTask(Future<?> timeoutTask) {
        this.timeoutTask = timeoutTask;
    }

    /** Runs the work on the current worker, unless the operation has already failed. */
    void run() {
        synchronized (interruptLock) {
            if (isCompleted()) {
                return;
            }
            worker = Thread.currentThread();
        }
        try {
            T value = work.run();
            detachWorker();
            succeed(value);
        } catch (StorageException e) {
            detachWorker();
            fail(e);
        } catch (Throwable e) {
            // Catch everything, including OutOfMemoryError, because the caller is waiting for a result.
            detachWorker();
            LOG.warn("Unexpected error while {}", description, e);
            fail(new StorageException(
                    StorageException.Kind.UNAVAILABLE,
                    description + " failed unexpectedly (" + e + "); check the log and retry",
                    e));
        }
    }

    /** Detaches the worker, so that this operation can no longer interrupt it. */
    private void detachWorker() {
        synchronized (interruptLock) {
            worker = null;
            // Clear a late interrupt so that it does not affect the next operation.
            var unused = Thread.interrupted();
        }
    }

    private void succeed(T value) {
        if (!markCompleted()) {
            discard.accept(value);
            return;
        }
        deliver(() -> callback.done(value), () -> discard.accept(value));
    }

    /** Fails the operation unless it has already completed. */
    boolean fail(StorageException failure) {
        boolean first = markCompleted();
        if (first) {
            deliver(() -> callback.failed(failure), () -> {});
        }
        return first;
    }

    /** Fails the operation and interrupts its worker. Never blocks. */
    void abort(StorageException failure) {
        if (fail(failure) && isRunning()) {
            // Use a separate thread: the interrupt closes the worker's file channel, which may also block.
            DaemonThreads.create("tiering-interrupt", this::interrupt).start();
        }
    }

    private boolean isRunning() {
        synchronized (interruptLock) {
            return worker != null;
        }
    }

    private void interrupt() {
        synchronized (interruptLock) {
            if (worker != null) {
                worker.interrupt();
            }
        }
    }

    /** Cancels the timeout and releases the input buffers. */
    void cleanUp() {
        if (timeoutTask != null) {
            timeoutTask.cancel(false);
        }
        release.run();
    }

    private synchronized boolean isCompleted() {
        return completed;
    }

    private synchronized boolean markCompleted() {
        boolean first = !completed;
        completed = true;
        return first;
    }

    private void deliver(Runnable completion, Runnable onRejected) {
        try {
            executor.execute(completion);
        } catch (RejectedExecutionException e) {
            LOG.debug("Discarding the result of {} because the callback executor rejected it", description, e);
            onRejected.run();
        }
    }
}
