/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.platform.DaemonThreads;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.Done;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.record.FileUsage;
import io.headrace.tiering.record.RangeReference;
import io.headrace.tiering.record.ReferenceStore;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds and frees the retained files of one file storage. Thread-safe. The storage closes it. */
public final class RetainedFileManager implements ReferenceStore, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RetainedFileManager.class);

    private static final long POLL_MILLIS = 100;
    private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

    /** Durably removes a chunk's own file. */
    public interface ChunkRemoval {
        void run() throws IOException;
    }

    private final RetainedDirectory directory;
    private final FileChannel lock;
    private final RetainedFileOptions options;
    private final LivenessTable table = new LivenessTable();
    private final ChunkLocks locks = new ChunkLocks();
    private final ReferenceReader reader;
    private final ReferenceWriter writer;
    private final LivenessScan scan;
    private final TrashQueue trash;
    private final RetainedFileCleaner cleaner;
    private final Thread thread = DaemonThreads.create("retained-file-cleaner", this::run);

    private RetainedFileManager(
            RetainedDirectory directory,
            FileChannel lock,
            StoredChunks chunks,
            SharedJournal journal,
            DiskPacer pacer,
            RetainedFileOptions options) {
        this.directory = directory;
        this.lock = lock;
        this.options = options;
        this.reader = new ReferenceReader(directory);
        this.writer = new ReferenceWriter(directory, table, journal, options);
        this.scan = new LivenessScan(directory, chunks, table, locks);
        this.trash = new TrashQueue(directory, journal, pacer);
        RangeCopier copier = new RangeCopier(directory, chunks.records(), table, locks, pacer);
        this.cleaner = new RetainedFileCleaner(directory, table, options, writer, scan, copier, trash);
    }

    /**
     * Locks the directory, creating it if necessary. Blocks. Nothing is freed before {@link #start}.
     *
     * @return empty if another server manages the directory, or if the storage is on another disk than the journal
     *     ({@link DiskPacer#NONE} and no references) and has never had retained files
     */
    public static Optional<RetainedFileManager> open(
            RetainedDirectory directory,
            StoredChunks chunks,
            SharedJournal journal,
            DiskPacer pacer,
            RetainedFileOptions options)
            throws IOException {
        if (pacer.equals(DiskPacer.NONE) && options.minRangeBytes() == 0 && !directory.exists()) {
            return Optional.empty();
        }
        directory.prepare();
        FileChannel lock = FileChannel.open(directory.lockFile(), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        String reason = "another server holds it";
        try {
            if (lock.tryLock() != null) {
                return Optional.of(new RetainedFileManager(directory, lock, chunks, journal, pacer, options));
            }
        } catch (OverlappingFileLockException | IOException e) {
            reason = e.toString();
        }
        lock.close();
        LOG.warn(
                "Cannot lock {} ({}), so this server copies all data and frees no retained files; give each server its own directory",
                directory.lockFile(),
                reason);
        return Optional.empty();
    }

    /** Starts the cleaner thread. */
    public void start() {
        thread.start();
    }

    private void run() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                if (!cleanOnce()) {
                    TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Runs one step of the cleaner on the calling thread, as an alternative to {@link #start}. Calls must not overlap.
     *
     * @return whether there may be more work
     */
    public boolean cleanOnce() {
        return cleaner.step();
    }

    @Override
    public void read(ChunkName chunk, List<RangeReference> ranges, long offset, ByteBuf into) {
        reader.read(chunk, ranges, offset, into);
    }

    @Override
    public boolean write(Appender chunk, ByteBuf data, LogRanges origin) throws IOException {
        return writer.accepts(chunk.name(), data, origin)
                && locks.call(chunk.name(), () -> writer.write(chunk, data, origin));
    }

    @Override
    public boolean hasSpace(int bytes) {
        return options.space().get().usableBytes() >= bytes;
    }

    /** Deletes a chunk's data file and marker, then the chunk, and then releases its references. Blocks. */
    public void delete(ChunkName chunk, ChunkRemoval removal) throws IOException {
        locks.call(chunk, () -> {
            if (RetainedDirectory.supports(chunk) && Files.exists(directory.dataFile(chunk))) {
                trash.add(directory.dataFile(chunk));
            }
            directory.deleteFilesOf(chunk);
            removal.run();
            table.setUsage(chunk.name(), FileUsage.NONE);
            return Done.DONE;
        });
    }

    /** Durably removes a file of the storage, and frees its space in the background. Blocks. */
    public void discard(Path file) throws IOException {
        trash.add(file);
    }

    /**
     * Frees all retained files that the journal has released, however much must be copied, and empties the trash.
     *
     * @return fails with a {@link StorageException} that names the cause if a file remains
     */
    public CompletableFuture<Done> compact() {
        return cleaner.compact();
    }

    /** Returns the size of the retained files that the journal has released, in bytes. */
    public long bytes() {
        return table.bytes();
    }

    /** Returns the part of {@link #bytes} that no chunk refers to, or 0 until the startup scan has completed. */
    public long obsoleteBytes() {
        return scan.isComplete() ? table.obsoleteBytes() : 0;
    }

    /** Returns the errors that prevent freeing files, by task or file name. */
    public Map<String, String> problems() {
        return cleaner.problems();
    }

    /** Stops the cleaner, and releases the lock unless the cleaner is stuck in a system call. */
    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join(CLOSE_TIMEOUT_MILLIS);
            if (!thread.isAlive()) {
                lock.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.debug("Failed to release {}", directory.lockFile(), e);
        }
    }
}
