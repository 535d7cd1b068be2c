/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.disk;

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
public final class DiskSpace implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);
    private static final long PERIOD_MILLIS = 50;

    // Thresholds in multiples of the reserve. The space above the reserve must fit the appends that are in flight when
    // space becomes low, and the frames copied out of a journal file before it is deleted.
    private static final int SHORT = 4;
    private static final int ENOUGH = 5;

    private static final int RESERVES_PER_DISK = 8;

    /** Notified on the monitor thread when the disk enters or leaves the low-space state. */
    @FunctionalInterface
    public interface Listener {
        void changed(boolean isShort);
    }

    private final Disk disk;
    private final long mostReserveBytes;
    private final ScheduledExecutorService watch = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "disk-watch");
        thread.setDaemon(true);
        return thread;
    });

    private volatile long freeBytes;
    private volatile long enoughBytes;
    private volatile boolean isShort;

    // Accessed only on the monitor thread.
    private @Nullable Listener listener;

    DiskSpace(Disk disk, long mostReserveBytes) {
        this.disk = disk;
        this.mostReserveBytes = mostReserveBytes;
        look();
    }

    /**
     * Starts monitoring a file store.
     *
     * @param mostReserveBytes the number of bytes to keep free on a large disk
     */
    public static DiskSpace watching(FileStore store, long mostReserveBytes) {
        DiskSpace space = new DiskSpace(Disk.of(store), mostReserveBytes);
        space.alsoLook(space::look);
        return space;
    }

    /** Returns the free bytes as of the last poll. */
    public long freeBytes() {
        return freeBytes;
    }

    /** Returns the free bytes required to leave the low-space state. */
    public long enoughBytes() {
        return enoughBytes;
    }

    /** Returns whether disk space is low, in which case only operations that free space should write. */
    public boolean isShort() {
        return isShort;
    }

    /** Sets the listener for state changes. It is notified immediately if space is already low. */
    public void listen(Listener newListener) {
        watch.execute(() -> {
            listener = newListener;
            if (isShort) {
                newListener.changed(true);
            }
        });
    }

    /** Runs {@code task} on the monitor thread at each poll interval. */
    public void alsoLook(Runnable task) {
        Runnable lasting = () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                // An uncaught exception would silently cancel all future runs.
                LOG.error("Unexpected error in disk space monitor task", e);
            }
        };
        var unused = watch.scheduleWithFixedDelay(lasting, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        watch.shutdownNow();
    }

    void look() {
        try {
            long free = disk.usableBytes();
            long reserve = Math.min(mostReserveBytes, disk.totalBytes() / RESERVES_PER_DISK);
            freeBytes = free;
            enoughBytes = ENOUGH * reserve;
            update(free < (isShort ? ENOUGH : SHORT) * reserve);
        } catch (IOException e) {
            LOG.debug("Failed to determine free disk space", e);
        }
    }

    private void update(boolean now) {
        if (now != isShort) {
            isShort = now;
            Listener known = listener;
            if (known != null) {
                known.changed(now);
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
