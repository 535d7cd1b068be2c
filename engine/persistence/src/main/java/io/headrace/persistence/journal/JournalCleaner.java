/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.journal.JournalLogStore.SpaceStatus;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.io.SyncFailedException;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees journal files, oldest first. Runs on the background thread, which may block.
 *
 * <p>Above three quarters of the budget, the cleaner signals owners to move their data out of the oldest files and to
 * truncate their logs. If the journal still exceeds its budget, for example during a storage outage, it copies the
 * live frames of idle partitions forward if they are small relative to the space freed.
 */
final class JournalCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(JournalCleaner.class);

    /** A file is copied if at most 1/n of the file, or of the whole journal, is live. */
    private static final int LIVE_DATA_DIVISOR = 4;

    /** A partition is considered idle after this many file rollovers without a log truncation. */
    private static final int IDLE_ROLLOVERS = 2;

    /** Maximum frames in flight while copying. */
    private static final int MAX_COPIES_IN_FLIGHT = 8;

    private final JournalDirectory directory;
    private final Journal journal;
    private final long budgetBytes;
    private final Collection<JournaledPartition> partitions;
    private final JournalWriter writer;
    private final Executor reader;
    private final Executor deleter;
    private final JournalPressure pressure;
    private final Consumer<String> onFailure;
    private volatile long bytes;
    private volatile SpaceStatus space = SpaceStatus.SUFFICIENT;

    /** Files below this number are reclaimed regardless of the budget; see {@link JournalErasure}. */
    private volatile long eraseBelow;

    /** Accessed only on the reader thread. */
    private boolean isFreeingDisabled;

    /**
     * @param reader the executor for all frame reads; files are freed on it to avoid racing with a read
     * @param deleter the executor for deletions, which wait for the pacer
     * @param onFailure notified if a sync fails
     */
    JournalCleaner(
            JournalDirectory directory,
            Journal journal,
            long budgetBytes,
            Collection<JournaledPartition> partitions,
            JournalWriter writer,
            Executor reader,
            Executor deleter,
            JournalPressure pressure,
            Consumer<String> onFailure) {
        this.directory = directory;
        this.journal = journal;
        this.budgetBytes = budgetBytes;
        this.partitions = partitions;
        this.writer = writer;
        this.reader = reader;
        this.deleter = deleter;
        this.pressure = pressure;
        this.onFailure = onFailure;
    }

    /** Returns the total size of the files that contain frames, in bytes, as of the last cleaning pass. */
    long bytes() {
        return bytes;
    }

    /** Updates the disk space status and returns whether a cleaning pass is required. Thread-safe. */
    boolean updateSpaceStatus(SpaceStatus status) {
        SpaceStatus previous = space;
        space = status;
        updatePressure();
        return status != SpaceStatus.SUFFICIENT || previous != SpaceStatus.SUFFICIENT;
    }

    /**
     * Frees obsolete files and, if the journal is too large, starts reclaiming more. Copies at most one
     * file per call, because descriptor updates share this thread.
     *
     * @return whether to run again after the reader thread has turned the freed files into spares
     */
    boolean clean() {
        try {
            boolean hasFreed = removeObsoleteFiles();
            // During an erasure, a copy would carry deleted data into the new files.
            if ((bytes > budgetBytes || space == SpaceStatus.RECLAIM) && journal.reusesFiles()) {
                copyOldest();
                hasFreed |= removeObsoleteFiles();
            }
            updatePressure();
            reclaimBelow(Math.max(eraseBelow, firstRemainingFile(excessBytes())));
            deleteExcessSpares();
            return hasFreed;
        } catch (IOException | LogException e) {
            LOG.warn("Failed to clean the journal in {}, will retry", directory, e);
            return false;
        }
    }

    private void updatePressure() {
        pressure.setNeedsSpace(bytes > budgetBytes || space != SpaceStatus.SUFFICIENT);
    }

    /** Returns the number of bytes that owners should free. */
    private long excessBytes() {
        boolean isNearlyFull = bytes > budgetBytes / 4 * 3;
        if (space != SpaceStatus.SUFFICIENT) {
            // One file at a time: copied data uses additional disk space until its file is freed.
            return isNearlyFull || space == SpaceStatus.RECLAIM ? 1 : 0;
        }
        // An owner checkpoints once it has met the whole request, so a long backlog is freed in parts.
        return isNearlyFull ? Math.max(1, budgetBytes / 4) : 0;
    }

    /** Reclaims all files below the given number, or cancels that if it is 0. Thread-safe. */
    void eraseBelow(long file) {
        eraseBelow = file;
    }

    /** Returns whether the budget has room for another spare after the next rollover. Thread-safe. */
    boolean wantsSpare() {
        return journal.spares().size() + 1 < maxSpares();
    }

    private long maxSpares() {
        boolean keepsSpares = space == SpaceStatus.SUFFICIENT && journal.reusesFiles();
        return keepsSpares ? Math.max(0, budgetBytes - bytes) / journal.fileBytes() : 0;
    }

    /** Removes obsolete files and returns whether any were removed. */
    private boolean removeObsoleteFiles() throws IOException {
        for (JournaledPartition partition : partitions) {
            partition.frames().removeBelow(partition.descriptor().firstFrame());
        }
        boolean hasFreed = false;
        long needed = 0;
        for (JournalFile file : journal.files().values()) {
            if (needed == 0 && !file.isNeeded()) {
                journal.files().remove(file.number());
                reader.execute(() -> free(file));
                hasFreed = true;
            } else {
                needed += file.channel().size();
            }
        }
        bytes = needed;
        return hasFreed;
    }

    /**
     * Turns a file into a spare or deletes it. Runs on the reader thread, after all reads from the file have completed.
     */
    private void free(JournalFile file) {
        if (isFreeingDisabled) {
            return;
        }
        try {
            file.retire();
            boolean fits = journal.fitsSpare(file.channel().size());
            file.channel().close();
            String spare = JournalFile.spareName(file.number());
            directory.rename(JournalFile.name(file.number()), spare);
            if (directory.isShared(spare)) {
                directory.delete(spare);
            } else if (!fits) {
                deleteLater(spare);
            } else {
                journal.spares().add(spare);
            }
        } catch (SyncFailedException e) {
            isFreeingDisabled = true;
            onFailure.accept("failed to rename " + file + ": " + e);
        } catch (IOException e) {
            // Keep all later files too: otherwise recovery would find a gap in the file sequence.
            isFreeingDisabled = true;
            LOG.warn("Failed to free {}; no more journal space will be freed until restart", file, e);
        }
    }

    /** Returns the number of the first file that remains after freeing {@code excess} bytes, oldest files first. */
    private long firstRemainingFile(long excess) throws IOException {
        long freed = 0;
        long kept = 0;
        for (JournalFile file : journal.files().values()) {
            kept = file.number();
            if (freed >= excess) {
                break;
            }
            freed += file.channel().size();
        }
        return kept;
    }

    private void reclaimBelow(long file) {
        for (JournaledPartition partition : partitions) {
            partition.reclaimBelow(partition.frames().firstFrameFrom(file));
        }
    }

    /**
     * Copies the oldest file's live frames to the newest file if it, or the journal as a whole, is mostly obsolete.
     */
    private void copyOldest() throws IOException {
        Map.Entry<Long, JournalFile> oldest = journal.files().firstEntry();
        if (oldest == null || !oldest.getValue().isComplete() || isBeingMoved(oldest.getValue())) {
            return;
        }
        JournalFile file = oldest.getValue();
        boolean shouldCopy = isMostlyObsolete(file)
                || journal.files().values().stream().mapToLong(this::liveBytes).sum() <= bytes / LIVE_DATA_DIVISOR;
        if (shouldCopy) {
            for (JournaledPartition partition : partitions) {
                for (FrameRun run : partition.frames().runsIn(file)) {
                    copy(partition, run);
                }
            }
        }
    }

    /**
     * Returns whether an owner is moving data that starts in this file. A small remainder is ignored, because it may
     * not be moved for a long time.
     */
    private boolean isBeingMoved(JournalFile file) throws IOException {
        Map.Entry<Long, JournalFile> next = journal.files().higherEntry(file.number());
        boolean isRemainder = next != null && isMostlyObsolete(file) && isMostlyObsolete(next.getValue());
        return !isRemainder
                && partitions.stream().anyMatch(partition -> !isIdle(partition) && liveBytes(partition, file) > 0);
    }

    private boolean isMostlyObsolete(JournalFile file) throws IOException {
        return liveBytes(file) <= file.channel().size() / LIVE_DATA_DIVISOR;
    }

    private boolean isIdle(JournaledPartition partition) {
        return journal.newestFile() - partition.lastTruncationFile() >= IDLE_ROLLOVERS;
    }

    private long liveBytes(JournalFile file) {
        return partitions.stream()
                .mapToLong(partition -> liveBytes(partition, file))
                .sum();
    }

    private static long liveBytes(JournaledPartition partition, JournalFile file) {
        long needed = 0;
        for (FrameRun run : partition.frames().runsIn(file)) {
            needed += run.bytesFrom(partition.name(), partition.descriptor().firstFrame());
        }
        return needed;
    }

    private void copy(JournaledPartition partition, FrameRun run) throws IOException {
        long first = Math.max(run.firstFrame(), partition.descriptor().firstFrame());
        CopyListener listener = new CopyListener();
        for (long frame = first; frame < run.end(); frame++) {
            listener.acquirePermit();
            writer.copy(partition, frame, run.read(partition.name(), frame, PooledByteBufAllocator.DEFAULT), listener);
        }
        listener.awaitAll();
        partition.frames().remove(run);
    }

    private void deleteExcessSpares() {
        for (long excess = journal.spares().size() - maxSpares(); excess > 0; excess--) {
            String spare = journal.spares().poll();
            if (spare != null) {
                deleteLater(spare);
            }
        }
    }

    private void deleteLater(String spare) {
        deleter.execute(() -> {
            try {
                directory.delete(spare);
            } catch (IOException e) {
                if (!Thread.currentThread().isInterrupted()) {
                    LOG.warn("Failed to delete {} in {}, will retry", spare, directory, e);
                }
                journal.spares().add(spare);
            }
        });
    }

    /** Lets the background thread wait until copied frames have been written. */
    private static final class CopyListener implements JournalWriter.Listener {
        private final Semaphore permits = new Semaphore(MAX_COPIES_IN_FLIGHT);
        private volatile @Nullable LogException failure;

        void acquirePermit() {
            permits.acquireUninterruptibly();
            throwIfFailed();
        }

        void awaitAll() {
            permits.acquireUninterruptibly(MAX_COPIES_IN_FLIGHT);
            throwIfFailed();
        }

        private void throwIfFailed() {
            LogException cause = failure;
            if (cause != null) {
                throw cause;
            }
        }

        @Override
        public void onWritten(long frame) {
            permits.release();
        }

        @Override
        public void onFailed(LogException cause) {
            failure = cause;
            permits.release();
        }
    }
}
