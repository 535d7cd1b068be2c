/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.journal.JournalLogStore.Space;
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
 * Frees files of the journal, the oldest first. All of it runs on the background thread, which may block.
 *
 * <p>When there is more than the budget allows, it says which frames are in the way, and copies what quiet partitions need of
 * them if that is little compared with what becomes free. An oldest file of which little is needed is copied earlier;
 * for a partition that is not quiet only if as little is needed of the next one.
 *
 * <p>When the journal is nearly full, and for as long as it would soon be full again, data may not stay in it: owners move it
 * while it is in memory. Later they would have to read it back.
 */
final class JournalCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(JournalCleaner.class);

    /** A file is copied if at most this part of it, or of the whole journal, is needed. */
    private static final int NEEDED_PART = 4;

    /** With more than the budget, a further part of it is reclaimed, so that this need not begin again at once. */
    private static final int HEADROOM = 16;

    /** A partition that has not truncated its log since so many files were begun is quiet. */
    private static final int QUIET_FILES = 2;

    /** An oldest file of which little is needed is copied from this part of the budget on, in sixteenths. */
    private static final int MOSTLY_FULL = 12;

    /** Data may not stay from this part of the budget on, in sixteenths. */
    private static final int NEARLY_FULL = 14;

    /** Data may stay again when the journal would take longer than this to fill. */
    private static final long SOON_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** Frames in flight while copying. */
    private static final int COPIED_AT_ONCE = 8;

    private final JournalDirectory directory;
    private final Journal journal;
    private final long budgetBytes;
    private final Collection<JournaledPartition> partitions;
    private final JournalWriter writer;
    private final Executor reader;
    private final LongSupplier nanoClock;
    private final Consumer<String> onFailure;
    private volatile long bytes;
    private volatile Space space = Space.ENOUGH;

    /** Whether the journal was nearly full, and has been written to fast ever since. */
    private volatile boolean isFilling;

    /** When the newest file was begun. */
    private volatile long begunNanos;

    private long newestFile;

    /** On the reader's thread. */
    private boolean isStuck;

    /**
     * @param reader runs all reads of frames, so a file is not taken from a read under way
     * @param nanoClock as {@link System#nanoTime}
     * @param onFailure told if a sync fails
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

    /** Size of all files with frames, in bytes, a moment ago. */
    long bytes() {
        return bytes;
    }

    /** Says how short of space the disk is. Returns whether the journal is to be cleaned for that. May be called from any thread. */
    boolean spaceIs(Space now) {
        Space before = space;
        space = now;
        return now != Space.ENOUGH || before != Space.ENOUGH;
    }

    /**
     * Frees what can be freed, and sees to it that more can be if there is too much. It copies and deletes one file at most, because
     * changes of descriptors wait meanwhile.
     *
     * @return whether it is to be called again when the reader's thread has made spare files of the freed ones
     */
    boolean clean() {
        try {
            boolean hasFreed = removeUnneeded();
            if (isReclaiming() || bytes > budgetBytes / 16 * MOSTLY_FULL) {
                // A few frames may be all that keeps many files, and those must not count as data that fills the
                // journal.
                copyOldest();
                hasFreed |= removeUnneeded();
            }
            look();
            long excess = bytes - budgetBytes;
            if (isReclaiming()) {
                // Below the budget one file at a time: what moves takes room on the disk before its file is freed.
                reclaimBelow(firstKept(excess > 0 ? excess + budgetBytes / HEADROOM : 1));
            } else {
                partitions.forEach(partition -> partition.reclaimBelow(0));
            }
            return deleteSpare(space == Space.ENOUGH ? Math.max(0, -excess) : 0) || hasFreed;
        } catch (IOException | LogException e) {
            LOG.warn("The journal in {} could not be cleaned, will try again", directory, e);
            return false;
        }
    }

    /** Whether room is wanted now. */
    private boolean isReclaiming() {
        return bytes > budgetBytes || space == Space.RECLAIM;
    }

    /** Whether new data should not stay, because the journal is or would soon be full. May be called from any thread. */
    boolean isFilling() {
        return isFilling && isFast();
    }

    /** Whether the newest file was begun so lately that the journal would soon be full at this pace. */
    private boolean isFast() {
        return nanoClock.getAsLong() - begunNanos < SOON_NANOS / Math.max(1, budgetBytes / journal.fileBytes());
    }

    private void look() {
        if (journal.newestFile() != newestFile) {
            isFilling &= isFast();
            newestFile = journal.newestFile();
            begunNanos = nanoClock.getAsLong();
        }
        isFilling |= bytes > budgetBytes / 16 * NEARLY_FULL;
    }

    /** Returns whether there was such a file. */
    private boolean removeUnneeded() throws IOException {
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

    /** Makes a file a spare one, or deletes it. Called on the reader's thread, when nobody reads from the file any more. */
    private void free(JournalFile file) {
        if (isStuck) {
            return;
        }
        try {
            // One from the time of a larger budget would be written in part only, and then be copied for looking empty.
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
            isStuck = true;
            onFailure.accept(file + " cannot be renamed: " + e);
        } catch (IOException e) {
            // Later files have to stay as well: a start would miss them between this one and the rest.
            isStuck = true;
            LOG.warn("{} cannot be freed: no space will be freed until the next start", file, e);
        }
    }

    /** The first file that may stay if the oldest ones with so many bytes go. */
    private long firstKept(long excess) throws IOException {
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

    /** Copies what is needed of the oldest file to the newest one, if that is little, or room is wanted and little of all is needed. */
    private void copyOldest() throws IOException {
        Map.Entry<Long, JournalFile> oldest = journal.files().firstEntry();
        if (oldest == null || !oldest.getValue().isComplete() || isBeingMoved(oldest.getValue())) {
            return;
        }
        JournalFile file = oldest.getValue();
        boolean isLittle = isLittleNeeded(file)
                || (isReclaiming()
                        && journal.files().values().stream()
                                        .mapToLong(this::neededBytes)
                                        .sum()
                                <= bytes / NEEDED_PART);
        if (isLittle) {
            for (JournaledPartition partition : partitions) {
                for (FrameRun run : partition.frames().in(file)) {
                    copy(partition, run);
                }
            }
        }
    }

    /** Whether an owner is moving its data, of which this file has the beginning. A last few frames may stay for a long time. */
    private boolean isBeingMoved(JournalFile file) throws IOException {
        Map.Entry<Long, JournalFile> next = journal.files().higherEntry(file.number());
        boolean isRest = next != null && isLittleNeeded(file) && isLittleNeeded(next.getValue());
        return !isRest
                && partitions.stream().anyMatch(partition -> !isQuiet(partition) && neededBytes(partition, file) > 0);
    }

    private boolean isLittleNeeded(JournalFile file) throws IOException {
        return neededBytes(file) <= file.channel().size() / NEEDED_PART;
    }

    private boolean isQuiet(JournaledPartition partition) {
        return journal.newestFile() - partition.truncatedIn() >= QUIET_FILES;
    }

    private long neededBytes(JournalFile file) {
        return partitions.stream()
                .mapToLong(partition -> neededBytes(partition, file))
                .sum();
    }

    private static long neededBytes(JournaledPartition partition, JournalFile file) {
        long needed = 0;
        for (FrameRun run : partition.frames().in(file)) {
            needed += run.bytesFrom(partition.name(), partition.descriptor().firstFrame());
        }
        return needed;
    }

    private void copy(JournaledPartition partition, FrameRun run) throws IOException {
        long first = Math.max(run.firstFrame(), partition.descriptor().firstFrame());
        CopyListener listener = new CopyListener();
        for (long frame = first; frame < run.end(); frame++) {
            listener.awaitRoom();
            writer.copy(partition, frame, run.read(partition.name(), frame, PooledByteBufAllocator.DEFAULT), listener);
        }
        listener.awaitAll();
        partition.frames().remove(run);
    }

    /** Deletes a spare file if they take more than {@code most} bytes, and returns whether it did. */
    private boolean deleteSpare(long most) throws IOException {
        String spare = journal.spares().size() > most / journal.fileBytes()
                ? journal.spares().poll()
                : null;
        if (spare != null) {
            directory.delete(spare);
        }
        return spare != null;
    }

    /** Lets the background thread wait until the writer has written copies. */
    private static final class CopyListener implements JournalWriter.Listener {
        private final Semaphore room = new Semaphore(COPIED_AT_ONCE);
        private volatile @Nullable LogException failure;

        void awaitRoom() {
            room.acquireUninterruptibly();
            verify();
        }

        void awaitAll() {
            room.acquireUninterruptibly(COPIED_AT_ONCE);
            verify();
        }

        private void verify() {
            LogException cause = failure;
            if (cause != null) {
                throw cause;
            }
        }

        @Override
        public void written(long frame) {
            room.release();
        }

        @Override
        public void failed(LogException cause) {
            failure = cause;
            room.release();
        }
    }
}
