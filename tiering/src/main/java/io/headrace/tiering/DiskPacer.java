/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Paces background I/O on a disk that also holds the journal, so that a journal sync waits for at most one small step.
 * Steps run in arrival order with at most {@link #SLICE_BYTES} unsynced in total, and while the journal is in use, the
 * disk rests after each step for as long as the step took. Thread-safe; all methods block.
 */
public final class DiskPacer {

    /** The largest paced write, in bytes. */
    public static final int SLICE_BYTES = 1 << 20;

    /**
     * Bytes freed per deletion step. A file system mounted with {@code discard}, as in many cloud images, discards
     * freed blocks immediately, which stalls every sync: by 50 ms or more for a 128 MiB file.
     */
    public static final int DELETION_STEP_BYTES = 4 << 20;

    /** A pacer for disks without a journal. It only splits deletions into steps. */
    public static final DiskPacer NONE = new DiskPacer(() -> Mode.UNLIMITED);

    /** Smaller writes never queue, because all workers of a storage together cannot exceed one slice with them. */
    private static final int SMALL_WRITE_BYTES = SLICE_BYTES / 16;

    /** Prevents a stalled disk from causing an equally long rest. */
    private static final long MAX_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How much of the disk background I/O may use. */
    public enum Mode {
        /** The journal is in use: steps alternate with rests. */
        YIELDING,
        /** The journal is idle: steps follow each other without rests. */
        CONTINUOUS,
        /** Writers will be paused unless background work catches up: nothing is delayed. */
        UNLIMITED
    }

    /** A write or truncation, including its sync. */
    interface Step {
        void run() throws IOException;
    }

    /** Blocks the calling thread. */
    interface Sleeper {
        void sleep(long nanos) throws InterruptedException;
    }

    private final Supplier<Mode> mode;
    private final LongSupplier nanoClock;
    private final Sleeper sleeper;
    private final Semaphore window = new Semaphore(SLICE_BYTES, true);
    private final AtomicLong restEndNanos;

    /** @param mode called on any thread before each step */
    public DiskPacer(Supplier<Mode> mode) {
        this(mode, System::nanoTime, TimeUnit.NANOSECONDS::sleep);
    }

    DiskPacer(Supplier<Mode> mode, LongSupplier nanoClock, Sleeper sleeper) {
        this.mode = mode;
        this.nanoClock = nanoClock;
        this.sleeper = sleeper;
        this.restEndNanos = new AtomicLong(nanoClock.getAsLong());
    }

    /**
     * Writes and syncs the readable bytes of a buffer without changing its indexes.
     *
     * @param withMetadata whether the last sync includes all file metadata; see {@link FileChannel#force}
     */
    public void write(FileChannel file, long position, ByteBuf bytes, boolean withMetadata) throws IOException {
        int done = 0;
        do {
            int remaining = bytes.readableBytes() - done;
            int count = mode.get() == Mode.UNLIMITED ? remaining : Math.min(remaining, SLICE_BYTES);
            ByteBuf slice = bytes.slice(bytes.readerIndex() + done, count);
            long start = position + done;
            run(count, () -> {
                writeFully(file, start, slice);
                file.force(withMetadata && count == remaining);
            });
            done += count;
        } while (done < bytes.readableBytes());
    }

    private static void writeFully(FileChannel file, long start, ByteBuf bytes) throws IOException {
        long position = start;
        // Avoid ByteBuf's channel write: on a full disk it would write the next component directly after a partially
        // written one.
        for (ByteBuffer component : bytes.nioBuffers()) {
            while (component.hasRemaining()) {
                position += file.write(component, position);
            }
        }
    }

    /**
     * Deletes a file that is no longer in use, in steps. If the file has other hard links, its contents are preserved.
     *
     * @throws java.nio.file.NoSuchFileException if the file does not exist
     */
    public void delete(Path file) throws IOException {
        long size = HardLinks.isOnlyLink(file) ? Files.size(file) : 0;
        if (size > DELETION_STEP_BYTES && file.toFile().setWritable(true)) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                for (long remaining = size - deletionStep(); remaining > 0; remaining -= deletionStep()) {
                    long length = remaining;
                    run(SLICE_BYTES, () -> channel.truncate(length).force(true));
                }
            }
        }
        run(size * SLICE_BYTES / DELETION_STEP_BYTES, () -> Files.delete(file));
    }

    /** Each waiting writer adds a slice between two deletion steps, and deletions must outpace them. */
    private long deletionStep() {
        return Math.max(DELETION_STEP_BYTES, 2L * window.getQueueLength() * SLICE_BYTES);
    }

    /** Runs a step that loads the disk like a write of the given size. */
    void run(long bytes, Step step) throws IOException {
        if (bytes <= SMALL_WRITE_BYTES || mode.get() == Mode.UNLIMITED) {
            step.run();
            return;
        }
        int weight = (int) Math.min(bytes, SLICE_BYTES);
        try {
            window.acquire(weight);
            try {
                runAfterRest(weight, step);
            } finally {
                window.release(weight);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the disk");
        }
    }

    /** The next step serves the rest, so that the caller of this one receives its result immediately. */
    private void runAfterRest(int weight, Step step) throws IOException, InterruptedException {
        long wait = restEndNanos.get() - nanoClock.getAsLong();
        if (wait > 0) {
            sleeper.sleep(wait);
        }
        long start = nanoClock.getAsLong();
        step.run();
        if (mode.get() == Mode.YIELDING) {
            long now = nanoClock.getAsLong();
            // Concurrent steps overlap in time, so each contributes its share of the window.
            long rest = Math.min(MAX_REST_NANOS, now - start) * weight / SLICE_BYTES;
            restEndNanos.updateAndGet(end -> now + Math.max(0, end - now) + rest);
        }
    }
}
