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
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees journal files, oldest first. Runs on the background thread, which may block.
 *
 * <p>When the journal exceeds its budget, the cleaner signals owners which frames to move. It also copies the live
 * frames of idle partitions forward if they are small relative to the space freed. If the oldest file is mostly
 * obsolete, it is copied earlier; for an active partition, this happens only if the next file is mostly obsolete too.
 *
 * <p>Once the journal is nearly full, and as long as the write rate would soon fill it again, owners move new data
 * while it is still in memory, to avoid reading it back later.
 */
final class JournalCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(JournalCleaner.class);

    /** A file is copied if at most 1/n of the file, or of the whole journal, is live. */
    private static final int LIVE_DATA_DIVISOR = 4;

    /**
     * When the budget is exceeded, an extra 1/n of it is reclaimed, so that cleaning is not triggered again
     * immediately.
     */
    private static final int HEADROOM_DIVISOR = 16;

    /** A partition is considered idle after this many file rollovers without a log truncation. */
    private static final int IDLE_ROLLOVERS = 2;

    /** Budget usage, in sixteenths, above which a mostly obsolete oldest file is copied. */
    private static final int COPY_THRESHOLD_SIXTEENTHS = 12;

    /** Budget usage, in sixteenths, above which new data must be moved promptly. */
    private static final int NEARLY_FULL_SIXTEENTHS = 14;

    /** New data may remain in the journal again once the projected time to fill it exceeds this value. */
    private static final long MIN_FILL_TIME_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** Maximum frames in flight while copying. */
    private static final int MAX_COPIES_IN_FLIGHT = 8;

    private final JournalDirectory directory;
    private final Journal journal;
    private final long budgetBytes;
    private final Collection<JournaledPartition> partitions;
    private final JournalWriter writer;
    private final Executor reader;
    private final LongSupplier nanoClock;
    private final Consumer<String> onFailure;
    private volatile long bytes;
    private volatile SpaceStatus space = SpaceStatus.SUFFICIENT;

    /** Whether the journal became nearly full and the write rate has remained high since. */
    private volatile boolean isFilling;

    /** Time of the last file rollover. */
    private volatile long lastRolloverNanos;

    private long newestFile;

    /** Accessed only on the reader thread. */
    private boolean isFreeingDisabled;

    /**
     * @param reader the executor for all frame reads; files are freed on it to avoid racing with a read
     * @param nanoClock a time source such as {@link System#nanoTime}
     * @param onFailure notified if a sync fails
     */
    JournalCleaner(
            JournalDirectory directory,
            Journal journal,
            long budgetBytes,
            Collection<JournaledPartition> partitions,
            JournalWriter writer,
            Executor reader,
            LongSupplier nanoClock,
            Consumer<String> onFailure) {
        this.directory = directory;
        this.journal = journal;
        this.budgetBytes = budgetBytes;
        this.partitions = partitions;
        this.writer = writer;
        this.reader = reader;
        this.nanoClock = nanoClock;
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
        return status != SpaceStatus.SUFFICIENT || previous != SpaceStatus.SUFFICIENT;
    }

    /**
     * Frees obsolete files and, if the journal is too large, starts reclaiming more. Copies and deletes at most one
     * file per call, because descriptor updates share this thread.
     *
     * @return whether to run again after the reader thread has turned the freed files into spares
     */
    boolean clean() {
        try {
            boolean hasFreed = removeObsoleteFiles();
            if (isReclaiming() || bytes > budgetBytes / 16 * COPY_THRESHOLD_SIXTEENTHS) {
                // A few live frames can pin many files, which must not count towards journal usage.
                copyOldest();
                hasFreed |= removeObsoleteFiles();
            }
            updateFillState();
            long excess = bytes - budgetBytes;
            if (isReclaiming()) {
                // Below the budget, reclaim one file at a time: moved data uses additional disk space until its file is
                // freed.
                reclaimBelow(firstRetainedFile(excess > 0 ? excess + budgetBytes / HEADROOM_DIVISOR : 1));
            } else {
                partitions.forEach(partition -> partition.reclaimBelow(0));
            }
            return deleteSpare(space == SpaceStatus.SUFFICIENT ? Math.max(0, -excess) : 0) || hasFreed;
        } catch (IOException | LogException e) {
            LOG.warn("Failed to clean the journal in {}, will retry", directory, e);
            return false;
        }
    }

    /** Returns whether space must be reclaimed now. */
    private boolean isReclaiming() {
        return bytes > budgetBytes || space == SpaceStatus.RECLAIM;
    }

    /** Returns whether new data should be moved promptly because the journal is full or filling up. Thread-safe. */
    boolean isFilling() {
        return isFilling && isWriteRateHigh();
    }

    /** Returns whether the journal would soon be full at the write rate implied by the last rollover. */
    private boolean isWriteRateHigh() {
        return nanoClock.getAsLong() - lastRolloverNanos
                < MIN_FILL_TIME_NANOS / Math.max(1, budgetBytes / journal.fileBytes());
    }

    private void updateFillState() {
        if (journal.newestFile() != newestFile) {
            isFilling &= isWriteRateHigh();
            newestFile = journal.newestFile();
            lastRolloverNanos = nanoClock.getAsLong();
        }
        isFilling |= bytes > budgetBytes / 16 * NEARLY_FULL_SIXTEENTHS;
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
            // An oversized file from a previous, larger budget would be only partly reused, appear mostly obsolete, and
            // be copied needlessly.
            boolean isTooLarge = file.channel().size() > journal.fileBytes() / 4 * 5;
            file.channel().close();
            String spare = JournalFile.spareName(file.number());
            directory.rename(JournalFile.name(file.number()), spare);
            if (isTooLarge) {
                directory.delete(spare);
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
    private long firstRetainedFile(long excess) throws IOException {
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
     * Copies the oldest file's live frames to the newest file if it is mostly obsolete, or if space must be reclaimed
     * and the journal as a whole is mostly obsolete.
     */
    private void copyOldest() throws IOException {
        Map.Entry<Long, JournalFile> oldest = journal.files().firstEntry();
        if (oldest == null || !oldest.getValue().isComplete() || isBeingMoved(oldest.getValue())) {
            return;
        }
        JournalFile file = oldest.getValue();
        boolean shouldCopy = isMostlyObsolete(file)
                || (isReclaiming()
                        && journal.files().values().stream()
                                        .mapToLong(this::liveBytes)
                                        .sum()
                                <= bytes / LIVE_DATA_DIVISOR);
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

    /** Deletes one spare file if the spares exceed {@code maxBytes} bytes, and returns whether one was deleted. */
    private boolean deleteSpare(long maxBytes) throws IOException {
        String spare = journal.spares().size() > maxBytes / journal.fileBytes()
                ? journal.spares().poll()
                : null;
        if (spare != null) {
            directory.delete(spare);
        }
        return spare != null;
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
