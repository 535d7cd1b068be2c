/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.persistence.disk.DiskSpaceMonitor;
import io.headrace.persistence.disk.InodeReserve;
import io.headrace.persistence.journal.CorruptJournalException;
import io.headrace.persistence.journal.JournalLogStore;
import io.headrace.persistence.journal.JournalLogStore.SpaceStatus;
import io.headrace.persistence.journal.JournalOptions;
import io.headrace.platform.AtomicFileWriter;
import io.headrace.platform.InodeErrors;
import io.headrace.server.FatalErrorHandler;
import io.headrace.server.StartException;
import io.headrace.server.settings.Settings;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.claim.GuardedStorage;
import io.headrace.tiering.retained.RetainedFileOptions;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal in a standalone server's data directory, and the monitor for its disk.
 *
 * @param logs the logs of all partitions
 * @param disk monitors the free disk space
 * @param inodes monitors the free inodes
 * @param store the file system of the journal
 * @param budgetBytes the target size of the journal
 */
public record LocalJournal(
        JournalLogStore logs, DiskSpaceMonitor disk, InodeReserve inodes, FileStore store, long budgetBytes)
        implements AutoCloseable {
    /** The checkpoint directory, a sibling of the journal directory. It is created after the journal. */
    public static final String CHECKPOINTS = "chunks";

    private static final Logger LOG = LoggerFactory.getLogger(LocalJournal.class);
    private static final long MIB = 1L << 20;

    /** Space reserved on large disks for deletions and truncations. */
    static final long RESERVE_BYTES = 128 * MIB;

    /** Space required for startup plus a few deletions. */
    private static final long MIN_STARTUP_BYTES = 16 * MIB;

    /** Space that background copies leave to the journal. */
    private static final long COPY_RESERVE_BYTES = 2 * MIN_STARTUP_BYTES;

    /**
     * When disk space is low, data is moved only if this many journal files fit into the free space and as many can be
     * reclaimed.
     */
    private static final int RECLAIM_FILES = 2;

    /** Limits the journal to one tenth of the disk, unless its size is configured. */
    private static final int DISK_SIZE_DIVISOR = 10;

    /** Smaller flushes are copied, so that slow streams retain no journal files. */
    private static final int MIN_REFERENCED_WRITE_BYTES = 256 << 10;

    /** Obsolete data that retained files may always hold, unless that exceeds a twentieth of the disk. */
    private static final long MAX_SLACK_BYTES = 4096 * MIB;

    private static final int SLACK_DISK_DIVISOR = 20;

    /** Limits the liveness table of retained files to a sixteenth of the heap. */
    private static final int HEAP_DIVISOR = 16;

    /** The files that a partition creates to open its database or to take a checkpoint. */
    private static final int FILES_PER_PARTITION = 12;

    /** Covers journal files, claim tokens and native libraries. */
    private static final int FILES_PER_SERVER = 32;

    private static final String NO_INODES = "the disk has no free inodes";

    /** Opens the reserve of a data directory, which must precede the creation of any other file. Blocks. */
    public static InodeReserve reserveInodes(Path data, int partitions) {
        return InodeReserve.start(data.resolve("spare-inodes"), FILES_PER_SERVER + FILES_PER_PARTITION * partitions);
    }

    /**
     * Opens or creates the journal. Blocks while reading it.
     *
     * @param data a data directory locked by this process
     * @throws StartException if the disk is full, or the journal is missing or corrupt
     */
    public static LocalJournal open(Path data, Settings settings, InodeReserve inodes) throws IOException {
        Path directory = data.resolve("journal");
        if (!JournalLogStore.exists(directory)) {
            if (Files.exists(data.resolve(CHECKPOINTS))) {
                throw new StartException(directory + " is missing or empty, but " + data
                        + " has been used before: mount or restore the journal; no data was modified");
            }
            Files.createDirectories(directory);
            AtomicFileWriter.syncDirectory(data);
        }
        FileStore store = Files.getFileStore(directory);
        long budgetBytes = budgetBytes(settings, store.getTotalSpace());
        JournalOptions options = JournalOptions.of(directory, budgetBytes);
        if (store.getUsableSpace() < MIN_STARTUP_BYTES) {
            JournalLogStore.deleteSpares(options);
            LongTermStorage.emptyTrash(settings, data);
        }
        long free = store.getUsableSpace();
        if (free < MIN_STARTUP_BYTES) {
            throw new StartException(
                    "the disk of " + data + " is full (" + free / MIB + " MiB left, at least " + MIN_STARTUP_BYTES / MIB
                            + " MiB needed): free some space, or choose another directory with --data");
        }
        return new LocalJournal(
                logs(options, inodes), DiskSpaceMonitor.start(store, RESERVE_BYTES), inodes, store, budgetBytes);
    }

    /** Returns what the disk lacks, if only operations that free space may write. Does not block. */
    public Optional<String> shortage() {
        if (inodes.isExhausted()) {
            return Optional.of(NO_INODES);
        }
        return disk.isLow() ? Optional.of("the disk is nearly full") : Optional.empty();
    }

    /**
     * Makes the journal release space whenever disk space is low.
     *
     * @param liveBytes supplies the size of the live data that exists only in the journal; called from any thread
     */
    public void reclaimOnLowSpace(LongSupplier liveBytes) {
        long fileBytes = JournalOptions.fileBytes(budgetBytes);
        disk.schedulePeriodic(() -> {
            if (!disk.isLow()) {
                logs.updateSpaceStatus(SpaceStatus.SUFFICIENT);
                return;
            }
            // Moved data temporarily exists twice on the disk, and must not fill it.
            boolean hasSpace = disk.freeBytes() > MIN_STARTUP_BYTES + RECLAIM_FILES * fileBytes;
            boolean worthReclaiming = logs.bytes() - liveBytes.getAsLong() > RECLAIM_FILES * fileBytes;
            logs.updateSpaceStatus(hasSpace && worthReclaiming ? SpaceStatus.RECLAIM : SpaceStatus.LOW);
        });
    }

    /**
     * Checks the disk before an erasure, which writes a new journal file and checkpoints.
     *
     * @throws IOException if the disk is too full for that, because a failed journal write halts the server
     */
    void requireSpaceForErasure() throws IOException {
        if (inodes.isExhausted()) {
            throw new IOException(NO_INODES + "; " + InodeErrors.REMEDY);
        }
        long free = store.getUsableSpace();
        if (free < COPY_RESERVE_BYTES) {
            throw new IOException("the disk is full (" + free / MIB + " MiB left); free about 100 MiB and retry");
        }
    }

    /** Opens a long-term storage directory, which shares the journal's files and pacer if it is on the same disk. */
    ChunkStorages.Opened openStorage(Path directory, StorageOptions storage, Settings settings) throws IOException {
        Path existing = directory.toAbsolutePath();
        while (!Files.exists(existing)) {
            existing = Objects.requireNonNull(existing.getParent());
        }
        FileStore target = Files.getFileStore(existing);
        boolean isSameDisk = target.equals(store);
        if (!isSameDisk) {
            LOG.info("{} is not on the journal's file system, so all data is copied there", directory);
        }
        long slackBytes = Math.min(MAX_SLACK_BYTES, target.getTotalSpace() / SLACK_DISK_DIVISOR);
        RetainedFileOptions options = new RetainedFileOptions(
                MIN_REFERENCED_WRITE_BYTES,
                isSameDisk ? settings.get(Settings.WRITE_ONCE_KIB) << 10 : 0,
                slackBytes,
                Runtime.getRuntime().maxMemory() / HEAP_DIVISOR,
                () -> space(target, slackBytes));
        ChunkStorages.Opened opened = ChunkStorages.openShared(
                directory, storage, isSameDisk ? logs.pacer() : DiskPacer.NONE, logs.sharing(), options);
        // The backlog would otherwise use up the released inodes.
        Supplier<Optional<String>> shortage = () -> isSameDisk && inodes.isExhausted()
                ? Optional.of(NO_INODES + "; " + InodeErrors.REMEDY)
                : Optional.empty();
        return new ChunkStorages.Opened(GuardedStorage.fullWhile(opened.storage(), shortage), opened.retained());
    }

    /** Space counts as short before writers are paused, so that cleaning can prevent the pause. */
    private RetainedFileOptions.Space space(FileStore target, long slackBytes) {
        try {
            long free = target.getUsableSpace();
            return new RetainedFileOptions.Space(free < disk.resumeBytes() + slackBytes, free - COPY_RESERVE_BYTES);
        } catch (IOException e) {
            // Copy nothing while the free space is unknown.
            return new RetainedFileOptions.Space(false, 0);
        }
    }

    private static JournalLogStore logs(JournalOptions options, InodeReserve inodes) throws IOException {
        try {
            return JournalLogStore.open(options, FatalErrorHandler::haltForRestart, inodes::releaseOne);
        } catch (CorruptJournalException e) {
            throw new StartException(e.getMessage() + "; no data was modified", e);
        }
    }

    private static long budgetBytes(Settings settings, long diskBytes) {
        long maxBytes = settings.get(Settings.JOURNAL_MIB) * MIB;
        return settings.isDefault(Settings.JOURNAL_MIB) ? Math.min(maxBytes, diskBytes / DISK_SIZE_DIVISOR) : maxBytes;
    }

    @Override
    public void close() {
        disk.close();
        logs.close();
    }
}
