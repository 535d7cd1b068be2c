/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.disk;

import io.headrace.platform.DaemonThreads;
import io.headrace.platform.InodeErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps empty files in a directory, and deletes them when the file system runs out of inodes. One portion lets the running
 * server write the checkpoints and journal files that deletions need, and another lets it restart. Java cannot query the
 * free inodes, so a dedicated thread creates a file once per second. Thread-safe.
 */
public final class InodeReserve implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(InodeReserve.class);
    private static final long INTERVAL_MILLIS = 1_000;
    private static final int PORTIONS = 2;

    private final Path directory;
    private final int portion;
    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("inode-watch"));

    /** The files are numbered from 0. Guarded by this. */
    private int count;

    private volatile boolean isExhausted;

    private InodeReserve(Path directory, int portion) {
        this.directory = directory;
        this.portion = portion;
    }

    /**
     * Creates the reserve or, if inodes are short, releases a portion for the startup. Blocks.
     *
     * @param portion the number of files that a startup or a round of checkpoints creates
     */
    public static InodeReserve start(Path directory, int portion) {
        InodeReserve reserve = new InodeReserve(directory, portion);
        reserve.open();
        var unused = reserve.executor.scheduleWithFixedDelay(
                reserve::poll, INTERVAL_MILLIS, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        return reserve;
    }

    private synchronized void open() {
        while (Files.exists(file(count))) {
            count++;
        }
        replenish(0);
    }

    /** Returns whether inodes ran out, and too few were freed since to restore the reserve. Does not block. */
    public boolean isExhausted() {
        return isExhausted;
    }

    /** Frees an inode for a file that the server cannot do without. Returns false if none is left. Blocks. */
    public synchronized boolean releaseOne() {
        int before = count;
        isExhausted = true;
        shrinkTo(count - 1);
        return count < before;
    }

    private synchronized void poll() {
        if (!isExhausted && growTo(PORTIONS * portion + 1)) {
            shrinkTo(PORTIONS * portion);
        } else {
            replenish(Math.min(count, portion));
        }
    }

    /** Fills the reserve as far as that leaves one portion of inodes free, but keeps at least {@code minimum} files. */
    private void replenish(int minimum) {
        isExhausted = !growTo((PORTIONS + 1) * portion);
        shrinkTo(Math.max(minimum, count - portion));
    }

    /** Returns false if inodes run out. Other disk errors have their own checks. */
    private boolean growTo(int target) {
        try {
            if (count == 0 && Files.notExists(directory)) {
                Files.createDirectory(directory);
            }
            for (; count < target; count++) {
                Files.write(file(count), new byte[0]);
            }
            return true;
        } catch (IOException e) {
            LOG.debug("Failed to create a spare file in {}: {}", directory, e.toString());
            return !InodeErrors.isExhaustion(e, directory.resolveSibling("."));
        }
    }

    private void shrinkTo(int target) {
        try {
            for (; count > Math.max(0, target); count--) {
                Files.deleteIfExists(file(count - 1));
            }
        } catch (IOException e) {
            LOG.debug("Failed to delete a spare file in {}", directory, e);
        }
    }

    private Path file(int number) {
        return directory.resolve(Integer.toString(number));
    }

    /** Stops watching, and keeps the files for the next startup. */
    @Override
    public void close() {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
                LOG.debug("The disk of {} is not responding", directory);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
