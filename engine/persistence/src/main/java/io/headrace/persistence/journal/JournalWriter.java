/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.platform.DaemonThreads;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the journal on a dedicated thread using group commit: frames that arrive during a sync are written and synced
 * together. The queue is bounded indirectly, because each owner limits its in-flight frames.
 *
 * <p>Large syncs run on a second thread while this one continues writing; otherwise the disk would be idle while frames
 * are copied to the page cache. Small syncs run inline, which saves an isolated append two thread switches. At most one
 * sync is in flight.
 *
 * <p>Ownership changes are ordered with appends on this thread, so no frame from a previous owner is written after a
 * new owner has acquired the log.
 */
final class JournalWriter {
    /** Syncs of at least this size, or at least one eighth of a file, run on the sync thread. */
    private static final int LARGE_SYNC_BYTES = 256 << 10;

    private final Journal journal;
    private final Runnable onRollover;
    private final Consumer<String> onFailure;
    private final ExecutorService syncer;
    private final BlockingQueue<Request> queue = new LinkedBlockingQueue<>();
    private final Thread thread = DaemonThreads.create("journal-writer", this::run);

    // Accessed only on the writer thread.
    private List<Request> started = new ArrayList<>();
    private @Nullable SyncInFlight inFlight;
    private long syncedFile;
    private boolean stopped;

    /** Once set, no further writes are allowed. */
    private volatile @Nullable LogException failure;

    /** The {@link System#nanoTime} at which the pending I/O started, or 0 if idle. */
    private volatile long ioStartNanos;

    /**
     * Creates the writer and starts its thread.
     *
     * @param syncer a single-threaded executor for large syncs; shut down with the writer
     * @param onRollover runs on the writer thread when the first frames in a new file become durable
     * @param onFailure notified with the reason when the journal can no longer be written
     */
    JournalWriter(Journal journal, ExecutorService syncer, Runnable onRollover, Consumer<String> onFailure) {
        this.journal = journal;
        this.syncer = syncer;
        this.syncedFile = journal.newestFile();
        this.onRollover = onRollover;
        this.onFailure = onFailure;
        thread.start();
    }

    /** Receives the result of an append on the writer thread. */
    interface Listener {
        void onWritten(long frame);

        void onFailed(LogException cause);
    }

    /** Appends a frame under the given epoch. The buffer is released after it has been written. */
    void append(JournaledPartition partition, long epoch, long frame, ByteBuf bytes, Listener listener) {
        queue.add(new Append(partition, epoch, frame, bytes, listener));
    }

    /** Appends a copy of an existing frame, so that its original file can be freed. */
    void copy(JournaledPartition partition, long frame, ByteBuf bytes, Listener listener) {
        append(partition, Append.COPY, frame, bytes, listener);
    }

    /**
     * Fences previous owners, rejecting their subsequent appends.
     *
     * @param callback receives the next frame number once all earlier frames are durable
     */
    void acquireOwnership(JournaledPartition partition, long epoch, Callback<Long> callback) {
        queue.add(new AcquireOwnership(partition, epoch, callback));
    }

    /** Starts a new file, and passes its number to the callback once it is durable. */
    void roll(Callback<Long> callback) {
        queue.add(new Roll(callback));
    }

    /** Returns how long the current I/O has been pending. Thread-safe. */
    long pendingIoMillis() {
        long startNanos = ioStartNanos;
        return startNanos == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    /**
     * Writes all queued requests and stops the thread.
     *
     * @param deadline a {@link System#nanoTime} value
     * @return false if the deadline expired; the pending I/O may still complete, but nothing else is written
     */
    boolean stop(long deadline) throws InterruptedException {
        queue.add(new Stop());
        thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime())));
        if (thread.isAlive()) {
            failure = new LogException(LogException.Kind.UNAVAILABLE, "journal is closed");
            return false;
        }
        return true;
    }

    private void run() {
        try {
            Request next = null;
            while (!stopped) {
                next = write(next == null ? queue.take() : next);
            }
            syncer.shutdown();
            LogException closed = new LogException(LogException.Kind.UNAVAILABLE, "journal is closed");
            for (next = next == null ? queue.poll() : next; next != null; next = queue.poll()) {
                next.complete(closed);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Writes the queued requests and triggers a sync. Returns the first request that did not fit, or null. */
    private @Nullable Request write(Request first) {
        if (inFlight != null && inFlight.result().isDone()) {
            // Handle the finished sync first, so that neither the disk nor its callers wait for the next write.
            sync(false);
        }
        if (inFlight == null) {
            ioStartNanos = System.nanoTime();
        }
        Request next = first;
        while (next != null && !stopped && (failure != null || next.canStart())) {
            started.add(next);
            runUnlessFailed(next::begin);
            next = queue.poll();
        }
        runUnlessFailed(journal::write);
        sync(next != null || stopped);
        return next;
    }

    /**
     * Starts the next sync unless one is in flight, and completes the durable requests.
     *
     * @param waitForAll whether to block until all requests have completed
     */
    private void sync(boolean waitForAll) {
        SyncInFlight previous = inFlight;
        if (previous != null) {
            if (!waitForAll && !previous.result().isDone()) {
                return;
            }
            await(previous);
            inFlight = null;
            ioStartNanos = System.nanoTime();
            complete(previous.requests());
        }
        List<Request> requests = started;
        started = new ArrayList<>();
        boolean isLarge = journal.unsyncedBytes() >= Math.min(LARGE_SYNC_BYTES, journal.fileBytes() / 8);
        if (isLarge && !waitForAll && failure == null) {
            inFlight = beginSync(requests);
        } else {
            runUnlessFailed(journal::commit);
            ioStartNanos = 0;
            complete(requests);
        }
    }

    /** Completes the requests covered by a sync. */
    private void complete(List<Request> requests) {
        // Complete in reverse order, so that each owner sees its last frame first and needs only one event loop task.
        for (int i = requests.size() - 1; i >= 0; i--) {
            requests.get(i).complete(failure);
        }
        if (journal.newestFile() != syncedFile) {
            syncedFile = journal.newestFile();
            onRollover.run();
        }
    }

    /** Waits for a sync even after a failure, because the file must not be closed while it is being synced. */
    private void await(SyncInFlight previous) {
        try {
            previous.result().join();
            runUnlessFailed(() -> journal.onSynced(previous.sync()));
        } catch (CompletionException e) {
            fail(Objects.requireNonNullElse(e.getCause(), e));
        }
    }

    private SyncInFlight beginSync(List<Request> requests) {
        SyncInFlight next = new SyncInFlight(journal.nextSync(), new CompletableFuture<>(), requests);
        syncer.execute(() -> {
            try {
                next.sync().run();
                next.result().complete(Done.DONE);
            } catch (IOException | RuntimeException e) {
                next.result().completeExceptionally(e);
            }
            queue.add(new WakeUp());
        });
        return next;
    }

    /** A sync running on the sync thread, and the requests that it covers. */
    private record SyncInFlight(Journal.Sync sync, CompletableFuture<Done> result, List<Request> requests) {}

    private interface Step {
        void run() throws IOException;
    }

    private void runUnlessFailed(Step step) {
        if (failure == null) {
            try {
                step.run();
            } catch (IOException | RuntimeException e) {
                fail(e);
            }
        }
    }

    private void fail(Throwable cause) {
        if (failure == null) {
            String message = "failed to write the journal: " + cause;
            failure = new LogException(LogException.Kind.LOCAL, message, cause);
            onFailure.accept(message);
        }
    }

    /** An operation for the writer thread. Requests are executed in submission order. */
    private abstract static class Request {
        /** Returns whether this request can be started before the next sync. */
        boolean canStart() {
            return true;
        }

        abstract void begin() throws IOException;

        /** Called once this and all earlier requests are durable, or with the failure that stopped the writer. */
        abstract void complete(@Nullable LogException cause);
    }

    private final class Append extends Request {
        /** Sentinel epoch that marks a copy of an existing frame. */
        static final long COPY = -1;

        private final JournaledPartition partition;
        private final long epoch;
        private final long frame;
        private final ByteBuf bytes;
        private final Listener listener;
        private boolean fenced;

        Append(JournaledPartition partition, long epoch, long frame, ByteBuf bytes, Listener listener) {
            this.partition = partition;
            this.epoch = epoch;
            this.frame = frame;
            this.bytes = bytes;
            this.listener = listener;
        }

        @Override
        boolean canStart() {
            return journal.hasCapacity(bytes.readableBytes());
        }

        @Override
        void begin() throws IOException {
            fenced = epoch != COPY && epoch != partition.epoch();
            if (!fenced) {
                journal.add(partition.name(), partition.frames(), partition.epoch(), frame, bytes);
                if (epoch != COPY) {
                    partition.onAppended(frame);
                }
            }
        }

        @Override
        void complete(@Nullable LogException cause) {
            bytes.release();
            if (fenced) {
                listener.onFailed(partition.fencedException(epoch));
            } else if (cause != null) {
                listener.onFailed(cause);
            } else {
                listener.onWritten(frame);
            }
        }
    }

    private static final class AcquireOwnership extends Request {
        private final JournaledPartition partition;
        private final long epoch;
        private final Callback<Long> callback;

        AcquireOwnership(JournaledPartition partition, long epoch, Callback<Long> callback) {
            this.partition = partition;
            this.epoch = epoch;
            this.callback = callback;
        }

        @Override
        void begin() {
            partition.setEpoch(epoch);
        }

        @Override
        void complete(@Nullable LogException cause) {
            if (cause != null) {
                callback.failed(cause);
            } else {
                callback.done(partition.nextFrame());
            }
        }
    }

    private final class Roll extends Request {
        private final Callback<Long> callback;

        Roll(Callback<Long> callback) {
            this.callback = callback;
        }

        @Override
        boolean canStart() {
            return journal.isDurable();
        }

        @Override
        void begin() throws IOException {
            journal.roll();
        }

        @Override
        void complete(@Nullable LogException cause) {
            if (cause != null) {
                callback.failed(cause);
            } else {
                callback.done(journal.newestFile());
            }
        }
    }

    /** Wakes up the writer thread to handle a completed sync. */
    private static final class WakeUp extends Request {
        @Override
        void begin() {}

        @Override
        void complete(@Nullable LogException cause) {}
    }

    private final class Stop extends Request {
        @Override
        void begin() {
            stopped = true;
        }

        @Override
        void complete(@Nullable LogException cause) {
            stopped = true;
        }
    }
}
