/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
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
    private static final int LARGE_BYTES = 256 << 10;

    private final Journal journal;
    private final Runnable fileBegun;
    private final Consumer<String> onFailure;
    private final ExecutorService syncer;
    private final BlockingQueue<Request> queue = new LinkedBlockingQueue<>();
    private final Thread thread = new Thread(this::run, "journal-writer");

    // Accessed only on the writer thread.
    private List<Request> begun = new ArrayList<>();
    private @Nullable SyncInFlight inFlight;
    private long syncedFile;
    private boolean stopped;

    /** Once set, no further writes are allowed. */
    private volatile @Nullable LogException failure;

    /** The {@link System#nanoTime} at which the pending I/O started, or 0 if idle. */
    private volatile long askedNanos;

    /**
     * Creates the writer and starts its thread.
     *
     * @param syncer a single-threaded executor for large syncs; shut down with the writer
     * @param fileBegun runs on the writer thread when the first frames in a new file become durable
     * @param onFailure notified with the reason when the journal can no longer be written
     */
    JournalWriter(Journal journal, ExecutorService syncer, Runnable fileBegun, Consumer<String> onFailure) {
        this.journal = journal;
        this.syncer = syncer;
        this.syncedFile = journal.newestFile();
        this.fileBegun = fileBegun;
        this.onFailure = onFailure;
        thread.setDaemon(true);
        thread.start();
    }

    /** Receives the result of an append on the writer thread. */
    interface Listener {
        void written(long frame);

        void failed(LogException cause);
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
     * @param taken receives the next frame number once all earlier frames are durable
     */
    void takeOver(JournaledPartition partition, long epoch, Callback<Long> taken) {
        queue.add(new TakeOver(partition, epoch, taken));
    }

    /** Returns how long the current I/O has been pending. Thread-safe. */
    long unansweredMillis() {
        long asked = askedNanos;
        return asked == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - asked);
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
                next.end(closed);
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
            askedNanos = System.nanoTime();
        }
        Request next = first;
        while (next != null && !stopped && (failure != null || next.hasRoom())) {
            begun.add(next);
            attempt(next::begin);
            next = queue.poll();
        }
        attempt(journal::write);
        sync(next != null || stopped);
        return next;
    }

    /**
     * Starts the next sync unless one is in flight, and completes the durable requests.
     *
     * @param all whether to block until all requests have completed
     */
    private void sync(boolean all) {
        SyncInFlight former = inFlight;
        if (former != null) {
            if (!all && !former.result().isDone()) {
                return;
            }
            await(former);
            inFlight = null;
            askedNanos = System.nanoTime();
            end(former.requests());
        }
        List<Request> requests = begun;
        begun = new ArrayList<>();
        boolean isLarge = journal.unsyncedBytes() >= Math.min(LARGE_BYTES, journal.fileBytes() / 8);
        if (isLarge && !all && failure == null) {
            inFlight = beginSync(requests);
        } else {
            attempt(journal::commit);
            askedNanos = 0;
            end(requests);
        }
    }

    /** Completes the requests covered by a sync. */
    private void end(List<Request> requests) {
        // Complete in reverse order, so that each owner sees its last frame first and needs only one event loop task.
        for (int i = requests.size() - 1; i >= 0; i--) {
            requests.get(i).end(failure);
        }
        if (journal.newestFile() != syncedFile) {
            syncedFile = journal.newestFile();
            fileBegun.run();
        }
    }

    /** Waits for a sync even after a failure, because the file must not be closed while it is being synced. */
    private void await(SyncInFlight former) {
        try {
            former.result().join();
            attempt(() -> journal.synced(former.sync()));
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

    private void attempt(Step step) {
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
            String what = "failed to write the journal: " + cause;
            failure = new LogException(LogException.Kind.LOCAL, what, cause);
            onFailure.accept(what);
        }
    }

    /** An operation for the writer thread. Requests are executed in submission order. */
    private abstract static class Request {
        /** Returns whether this request can be started before the next sync. */
        boolean hasRoom() {
            return true;
        }

        abstract void begin() throws IOException;

        /** Called once this and all earlier requests are durable, or with the failure that stopped the writer. */
        abstract void end(@Nullable LogException cause);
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
        boolean hasRoom() {
            return journal.hasRoom(bytes.readableBytes());
        }

        @Override
        void begin() throws IOException {
            fenced = epoch != COPY && epoch != partition.epoch();
            if (!fenced) {
                journal.add(partition.name(), partition.frames(), partition.epoch(), frame, bytes);
                if (epoch != COPY) {
                    partition.appended(frame);
                }
            }
        }

        @Override
        void end(@Nullable LogException cause) {
            bytes.release();
            if (fenced) {
                listener.failed(partition.fenced(epoch));
            } else if (cause != null) {
                listener.failed(cause);
            } else {
                listener.written(frame);
            }
        }
    }

    private static final class TakeOver extends Request {
        private final JournaledPartition partition;
        private final long epoch;
        private final Callback<Long> taken;

        TakeOver(JournaledPartition partition, long epoch, Callback<Long> taken) {
            this.partition = partition;
            this.epoch = epoch;
            this.taken = taken;
        }

        @Override
        void begin() {
            partition.takeOver(epoch);
        }

        @Override
        void end(@Nullable LogException cause) {
            if (cause != null) {
                taken.failed(cause);
            } else {
                taken.done(partition.nextFrame());
            }
        }
    }

    /** Wakes up the writer thread to handle a completed sync. */
    private static final class WakeUp extends Request {
        @Override
        void begin() {}

        @Override
        void end(@Nullable LogException cause) {}
    }

    private final class Stop extends Request {
        @Override
        void begin() {
            stopped = true;
        }

        @Override
        void end(@Nullable LogException cause) {
            stopped = true;
        }
    }
}
