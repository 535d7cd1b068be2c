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
 * The thread that writes the journal: whatever has gathered while the last frames were synced is written and synced
 * together. Owners bound how many frames they have in flight, and so this queue.
 *
 * <p>Much data is synced on a second thread, while this one writes what comes next: else the disk would idle while frames are copied
 * into the page cache. A little is synced here, which spares a lone append two changes of thread. At most one sync is under way.
 *
 * <p>Who may append is decided here, in order with the frames: once an owner has taken over, no frame of a former one is
 * written.
 */
final class JournalWriter {
    /** A sync of so many bytes or more runs on the second thread, and so does one of an eighth of a file. */
    private static final int LARGE_BYTES = 256 << 10;

    private final Journal journal;
    private final Runnable fileBegun;
    private final Consumer<String> onFailure;
    private final ExecutorService syncer;
    private final BlockingQueue<Request> queue = new LinkedBlockingQueue<>();
    private final Thread thread = new Thread(this::run, "journal-writer");

    // On the thread.
    private List<Request> begun = new ArrayList<>();
    private @Nullable SyncInFlight inFlight;
    private long syncedFile;
    private boolean stopped;

    /** Set once nothing may be written any more. */
    private volatile @Nullable LogException failure;

    /** When the disk was asked for what it does now, by {@link System#nanoTime}; 0 if it does nothing. */
    private volatile long askedNanos;

    /**
     * Starts the thread.
     *
     * @param syncer runs one task after the other, and is shut down with the writer
     * @param fileBegun run on the thread each time that another file has its first durable frames
     * @param onFailure told why nothing can be written any more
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

    /** Told on the writer's thread what has become of a frame. */
    interface Listener {
        void written(long frame);

        void failed(LogException cause);
    }

    /** Appends a frame for the owner of an epoch. The bytes are released when they have been written. */
    void append(JournaledPartition partition, long epoch, long frame, ByteBuf bytes, Listener listener) {
        queue.add(new Append(partition, epoch, frame, bytes, listener));
    }

    /** Writes a frame once more, so that the file which has it is not needed any more. */
    void copy(JournaledPartition partition, long frame, ByteBuf bytes, Listener listener) {
        append(partition, Append.COPY, frame, bytes, listener);
    }

    /**
     * Refuses frames of former owners from now on.
     *
     * @param taken told the number that the next frame must have, once all frames before it are durable
     */
    void takeOver(JournaledPartition partition, long epoch, Callback<Long> taken) {
        queue.add(new TakeOver(partition, epoch, taken));
    }

    /** How long the disk has not answered. May be called from any thread. */
    long unansweredMillis() {
        long asked = askedNanos;
        return asked == 0 ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - asked);
    }

    /**
     * Writes what has been given to it, and ends the thread.
     *
     * @param deadline by {@link System#nanoTime}
     * @return false if the disk does not answer until then. What it does now may still be done, but nothing else is written
     */
    boolean stop(long deadline) throws InterruptedException {
        queue.add(new Stop());
        thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime())));
        if (thread.isAlive()) {
            failure = new LogException(LogException.Kind.UNAVAILABLE, "the journal is closed");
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
            LogException closed = new LogException(LogException.Kind.UNAVAILABLE, "the journal is closed");
            for (next = next == null ? queue.poll() : next; next != null; next = queue.poll()) {
                next.end(closed);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Writes what is in the queue, and sees to its sync. Returns the first request that has to wait for the next time. */
    private @Nullable Request write(Request first) {
        if (inFlight != null && inFlight.result().isDone()) {
            sync(false); // neither the disk nor those who have been served wait for what is written next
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
     * Begins the next sync, unless one is in flight, and ends the requests that are durable.
     *
     * @param all whether to return only when all have ended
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

    /** Called behind each sync. */
    private void end(List<Request> requests) {
        // Each owner hears of its last frame first, and so needs one task of its loop for all of them.
        for (int i = requests.size() - 1; i >= 0; i--) {
            requests.get(i).end(failure);
        }
        if (journal.newestFile() != syncedFile) {
            syncedFile = journal.newestFile();
            fileBegun.run();
        }
    }

    /** Waits for a sync, even after a failure: the file must not be closed under it. */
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

    /** A sync on the second thread, with the requests that end with it. */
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
            String what = "the journal cannot be written: " + cause;
            failure = new LogException(LogException.Kind.LOCAL, what, cause);
            onFailure.accept(what);
        }
    }

    /** What the thread does, in the order in which it was asked. */
    private abstract static class Request {
        /** Whether it can be begun before the next sync. */
        boolean hasRoom() {
            return true;
        }

        abstract void begin() throws IOException;

        /** Called when all that was begun before is durable, or with the reason why nothing is written any more. */
        abstract void end(@Nullable LogException cause);
    }

    private final class Append extends Request {
        /** In place of an epoch: the journal has this frame already. */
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

    /** Has the thread look at a sync that has ended. */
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
