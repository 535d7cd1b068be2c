/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.disk;

import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.nio.file.FileStore;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors free space on the journal disk. Low space is reported well before the disk is full, so that callers can stop
 * appending while operations that free space, such as deletion and truncation, can still run.
 *
 * <p>Thread-safe. A dedicated thread polls the disk 20 times per second, so that even on a small, fast disk only a
 * fraction of the remaining space can be used between polls.
 */
public final class DiskSpaceMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceMonitor.class);
    private static final long POLL_INTERVAL_MILLIS = 50;

    // Thresholds in multiples of the reserve. The space above the reserve must fit the appends that are in flight when
    // space becomes low, and the frames copied out of a journal file before it is deleted.
    private static final int LOW_SPACE_FACTOR = 4;
    private static final int RESUME_FACTOR = 5;

    private static final int RESERVES_PER_DISK = 8;

    /** Notified on the monitor thread when the disk enters or leaves the low-space state. */
    @FunctionalInterface
    public interface Listener {
        void onChange(boolean isLow);
    }

    private final Disk disk;
    private final long maxReserveBytes;
    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("disk-watch"));

    private volatile long freeBytes;
    private volatile long resumeBytes;
    private volatile boolean isLow;

    // Accessed only on the monitor thread.
    private @Nullable Listener listener;

    DiskSpaceMonitor(Disk disk, long maxReserveBytes) {
        this.disk = disk;
        this.maxReserveBytes = maxReserveBytes;
        poll();
    }

    /**
     * Starts monitoring a file store.
     *
     * @param maxReserveBytes the number of bytes to keep free on a large disk
     */
    public static DiskSpaceMonitor start(FileStore store, long maxReserveBytes) {
        DiskSpaceMonitor space = new DiskSpaceMonitor(Disk.of(store), maxReserveBytes);
        space.schedulePeriodic(space::poll);
        return space;
    }

    /** Returns the free bytes as of the last poll. */
    public long freeBytes() {
        return freeBytes;
    }

    /** Returns the free bytes required to leave the low-space state. */
    public long resumeBytes() {
        return resumeBytes;
    }

    /** Returns whether disk space is low, in which case only operations that free space should write. */
    public boolean isLow() {
        return isLow;
    }

    /** Sets the listener for state changes. It is notified immediately if space is already low. */
    public void setListener(Listener newListener) {
        executor.execute(() -> {
            listener = newListener;
            if (isLow) {
                newListener.onChange(true);
            }
        });
    }

    /** Runs {@code task} on the monitor thread at each poll interval. */
    public void schedulePeriodic(Runnable task) {
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                // An uncaught exception would silently cancel all future runs.
                LOG.error("Unexpected error in disk space monitor task", e);
            }
        };
        var unused = executor.scheduleWithFixedDelay(
                guarded, POLL_INTERVAL_MILLIS, POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }

    void poll() {
        try {
            long free = disk.usableBytes();
            long reserve = Math.min(maxReserveBytes, disk.totalBytes() / RESERVES_PER_DISK);
            freeBytes = free;
            resumeBytes = RESUME_FACTOR * reserve;
            update(free < (isLow ? RESUME_FACTOR : LOW_SPACE_FACTOR) * reserve);
        } catch (IOException e) {
            LOG.debug("Failed to determine free disk space", e);
        }
    }

    private void update(boolean low) {
        if (low != isLow) {
            isLow = low;
            Listener currentListener = listener;
            if (currentListener != null) {
                currentListener.onChange(low);
            }
        }
    }

    /** Provides disk usage. The total size may grow at runtime. */
    interface Disk {
        long usableBytes() throws IOException;

        long totalBytes() throws IOException;

        static Disk of(FileStore store) {
            return new Disk() {
                @Override
                public long usableBytes() throws IOException {
                    return store.getUsableSpace();
                }

                @Override
                public long totalBytes() throws IOException {
                    return store.getTotalSpace();
                }
            };
        }
    }
}
