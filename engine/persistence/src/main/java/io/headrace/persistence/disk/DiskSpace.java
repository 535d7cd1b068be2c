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
 * Watches how much room the disk of the journal has. The disk counts as short of space well before it is full. Callers that
 * stop appending then leave room for operations that free space, such as deleting and truncating.
 *
 * <p>May be asked from any thread. A thread of its own looks at the disk twenty times a second, so that even on a small
 * and fast disk, little is written between two looks compared with what is left.
 */
public final class DiskSpace implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskSpace.class);
    private static final long PERIOD_MILLIS = 50;

    // In multiples of the reserve. What is free beyond the reserve must have room for the appends under way when the
    // disk becomes short, and for frames copied from a journal file before that file is deleted.
    private static final int SHORT = 4;
    private static final int ENOUGH = 5;

    private static final int RESERVES_PER_DISK = 8;

    /** Hears when the disk becomes short of space, and when it no longer is; on the thread of the watch. */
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

    // On the thread of the watch.
    private @Nullable Listener listener;

    DiskSpace(Disk disk, long mostReserveBytes) {
        this.disk = disk;
        this.mostReserveBytes = mostReserveBytes;
        look();
    }

    /**
     * Watches the disk of a directory.
     *
     * @param mostReserveBytes bytes to keep free on a large disk
     */
    public static DiskSpace watching(FileStore store, long mostReserveBytes) {
        DiskSpace space = new DiskSpace(Disk.of(store), mostReserveBytes);
        space.alsoLook(space::look);
        return space;
    }

    /** Bytes that were free a moment ago. */
    public long freeBytes() {
        return freeBytes;
    }

    /** Bytes that must be free for the disk to be no longer short of space. */
    public long enoughBytes() {
        return enoughBytes;
    }

    /** Whether only operations that free space should still write. */
    public boolean isShort() {
        return isShort;
    }

    /** Tells {@code newListener} of every change from now on, and at once if the disk is short of space already. */
    public void listen(Listener newListener) {
        watch.execute(() -> {
            listener = newListener;
            if (isShort) {
                newListener.changed(true);
            }
        });
    }

    /** Also runs {@code task} each time that the disk is looked at, on the thread of the watch. */
    public void alsoLook(Runnable task) {
        Runnable lasting = () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                // Otherwise the executor would silently never run it again.
                LOG.error("unexpected failure", e);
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
            LOG.debug("How much room the disk has is not known", e);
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

    /** A disk, which may grow. */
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
