/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.file;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.StorageTraits;
import io.headrace.tiering.record.ChecksummedChunkStore;
import io.headrace.tiering.record.ReferenceStore;
import io.headrace.tiering.retained.ReferenceReader;
import io.headrace.tiering.retained.RetainedDirectory;
import io.headrace.tiering.retained.RetainedFileManager;
import io.headrace.tiering.retained.RetainedFileOptions;
import io.headrace.tiering.retained.SharedJournal;
import io.headrace.tiering.retained.StoredChunks;
import io.headrace.tiering.worker.BlockingChunkStorage;
import io.headrace.tiering.worker.DirectoryWalker;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores chunks as files in a local or NFS directory; see {@link FileStorageRoot} for the layout. Files are created exclusively. A
 * put writes a temporary file and hard-links it to the final name when it is complete.
 */
public final class FileChunkStorage extends BlockingChunkStorage {
    private static final Logger LOG = LoggerFactory.getLogger(FileChunkStorage.class);

    /** An open chunk costs a few hundred bytes of heap, and no file handle. */
    private static final int MAX_OPEN_CHUNKS = 16_384;

    private static final Set<StandardOpenOption> READ = Set.of(StandardOpenOption.READ);
    private static final Set<StandardOpenOption> CREATE =
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);

    private final FileStorageRoot root;
    private final FileOpener channels;
    private final ChunkDirectoryManager directories;
    private final DiskPacer pacer;
    private final RetainedDirectory retainedDirectory;

    // Set before the first operation.
    private Optional<RetainedFileManager> retained = Optional.empty();
    private boolean referencesLog;

    FileChunkStorage(FileStorageRoot root, FileOpener channels, StorageOptions options) {
        this(root, channels, options, DiskPacer.NONE);
    }

    private FileChunkStorage(FileStorageRoot root, FileOpener channels, StorageOptions options, DiskPacer pacer) {
        super("the file system at " + root.path(), options);
        this.root = root;
        this.channels = channels;
        this.directories = new ChunkDirectoryManager(root, channels);
        this.pacer = pacer;
        this.retainedDirectory = new RetainedDirectory(root.path());
    }

    /**
     * Opens a storage directory, creating it if necessary. Blocks.
     *
     * @throws StorageException BAD_REQUEST if the directory is unsuitable, UNAVAILABLE if it is inaccessible
     */
    public static FileChunkStorage open(Path directory, StorageOptions options) {
        return open(directory, options, DiskPacer.NONE);
    }

    /** Opens a storage directory without initializing it or cleaning it up. Blocks. */
    public static FileChunkStorage openExisting(Path directory) {
        try {
            return new FileChunkStorage(
                    FileStorageRoot.openExisting(directory), FileOpener.DEFAULT, StorageOptions.DEFAULTS);
        } catch (IOException e) {
            throw FileErrors.translate("opening " + directory, e, directory);
        }
    }

    /** See {@link io.headrace.tiering.ChunkStorages#openLazily}. */
    public static FileChunkStorage openLazily(Path directory, StorageOptions options) {
        return new FileChunkStorage(FileStorageRoot.openLazily(directory), FileOpener.DEFAULT, options);
    }

    /** See {@link io.headrace.tiering.ChunkStorages#deleteTemporaryFiles}. */
    public static void deleteTemporaryFiles(Path directory, Instant cutoff) throws IOException {
        FileStorageRoot.openExisting(directory).deleteTemporaryFiles(cutoff);
    }

    /** Opens a storage directory whose writes and deletions are paced. */
    public static FileChunkStorage open(Path directory, StorageOptions options, DiskPacer pacer) {
        try {
            return new FileChunkStorage(FileStorageRoot.open(directory), FileOpener.DEFAULT, options, pacer);
        } catch (IOException e) {
            throw FileErrors.translate("opening " + directory, e, directory);
        }
    }

    /**
     * Lets chunks refer to journal files; see {@link RetainedFileManager#open}. Must precede all operations. Closes the
     * storage on failure.
     */
    public Optional<RetainedFileManager> shareFilesWith(SharedJournal journal, RetainedFileOptions options) {

        StoredChunks chunks = new StoredChunks() {
            @Override
            public ChunkPage list(@Nullable String from, int limit) throws IOException {
                ChunkPage page = DirectoryWalker.page(directories, List.of(), from, limit);
                root.verify();
                return page;
            }

            @Override
            public ChecksummedChunkStore records() {
                return FileChunkStorage.this.records();
            }
        };
        try {
            retained = RetainedFileManager.open(retainedDirectory, chunks, journal, pacer, options);
        } catch (IOException e) {
            close();
            throw translateException("opening " + root.path(), e);
        }
        referencesLog = retained.isPresent() && options.minRangeBytes() > 0;
        return retained;
    }

    @Override
    public StorageTraits traits() {
        return new StorageTraits(true, MAX_OPEN_CHUNKS, 1, true, referencesLog, false);
    }

    @Override
    protected ReferenceStore references() {
        return retained.isPresent() ? retained.get() : new ReferenceReader(retainedDirectory);
    }

    @Override
    protected boolean supportsScatteringReads() {
        return true;
    }

    @Override
    protected void put(ChunkName chunk, ByteBuf bytes) throws IOException {
        createAtomically(chunk, bytes);
    }

    @Override
    protected OpenChunk create(ChunkName chunk) throws IOException {
        root.verify();
        Path created = directories.create(chunk, file -> {
            channels.open(file, CREATE).close();
            return file;
        });
        directories.syncEntries(chunk);
        return new FileChunk(created, channels, pacer);
    }

    @Override
    protected void read(ChunkName chunk, long offset, ByteBuf into) throws IOException {
        int start = into.writerIndex();
        try {
            readOnce(chunk, offset, into);
        } catch (IOException e) {
            if (!FileErrors.isStale(e)) {
                throw e;
            }
            readOnce(chunk, offset, into.writerIndex(start));
        }
    }

    private void readOnce(ChunkName chunk, long offset, ByteBuf into) throws IOException {
        try (FileChannel channel = openForReading(chunk)) {
            long end = offset + into.writableBytes();
            long size = channel.size();
            if (end > size) {
                throw invalidOffset(chunk, end, size);
            }
            while (into.isWritable()) {
                int remaining = into.writableBytes();
                if (into.writeBytes(channel, end - remaining, remaining) < 0) {
                    throw invalidOffset(chunk, end, end - remaining);
                }
            }
        }
    }

    @Override
    protected long length(ChunkName chunk) throws IOException {
        Path file = directories.file(chunk);
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            if (attributes.isRegularFile()) {
                // Verify the root even though the file exists, because the file may be another storage's marker.
                root.verify();
                return attributes.size();
            }
        } catch (IOException e) {
            if (!directories.isAbsent(file, e)) {
                throw e;
            }
        }
        throw notFound(chunk);
    }

    @Override
    protected long seal(ChunkName chunk) throws IOException {
        try (FileChannel channel = openForReading(chunk)) {
            channel.force(true);
            FileChunk.setReadOnly(directories.file(chunk));
            return channel.size();
        }
    }

    @Override
    protected void delete(ChunkName chunk) throws IOException {
        if (retained.isPresent()) {
            retained.get().delete(chunk, () -> deleteFile(chunk));
        } else {
            retainedDirectory.deleteFilesOf(chunk);
            deleteFile(chunk);
        }
    }

    private void deleteFile(ChunkName chunk) throws IOException {
        Path file = directories.file(chunk);
        try {
            long size = Files.isRegularFile(file) ? Files.size(file) : 0;
            if (retained.isPresent() && size > DiskPacer.SLICE_BYTES) {
                retained.get().discard(file);
            } else if (size > DiskPacer.DELETION_STEP_BYTES) {
                // Rename first, so that a partially truncated file cannot be opened or linked.
                Path renamed = root.newTemporaryPath();
                Files.move(file, renamed, StandardCopyOption.ATOMIC_MOVE);
                directories.sync(directories.directory(chunk));
                pacer.delete(renamed);
            } else {
                Files.delete(file);
                directories.sync(directories.directory(chunk));
            }
            directories.prune(chunk);
        } catch (DirectoryNotEmptyException e) {
            LOG.debug("Skipping deletion of {} because it is not a chunk", file, e);
        } catch (IOException e) {
            if (!directories.isAbsent(file, e)) {
                throw e;
            }
            root.verify();
            directories.syncAbsence(chunk);
        }
    }

    @Override
    protected ChunkPage list(List<String> prefix, @Nullable String from, int limit) throws IOException {
        return DirectoryWalker.page(directories, prefix, from, limit);
    }

    @Override
    protected void closeBackend() {
        retained.ifPresent(RetainedFileManager::close);
    }

    @Override
    protected StorageException translateException(String operation, IOException cause) {
        return FileErrors.translate(operation, cause, root.path());
    }

    /** Creates a chunk that becomes visible only when it is complete and synced. */
    private void createAtomically(ChunkName chunk, ByteBuf bytes) throws IOException {
        Path temporary = root.newTemporaryPath();
        try {
            try (FileChannel channel = channels.open(temporary, CREATE)) {
                pacer.write(channel, 0, bytes, true);
            }
            // Verifying after the write is sufficient, because a hard link cannot cross file systems.
            root.verify();
            FileChunk.setReadOnly(temporary);
            directories.create(chunk, file -> link(file, temporary));
            directories.syncEntries(chunk);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private static Path link(Path file, Path temporary) throws IOException {
        try {
            return Files.createLink(file, temporary);
        } catch (FileAlreadyExistsException e) {
            // On NFS, a retransmitted request fails if the link was created but the response was lost.
            if (Files.isSameFile(file, temporary)) {
                return file;
            }
            throw e;
        }
    }

    private FileChannel openForReading(ChunkName chunk) throws IOException {
        Path file = directories.file(chunk);
        try {
            if (!Files.isDirectory(file)) {
                return channels.open(file, READ);
            }
        } catch (IOException e) {
            if (!directories.isAbsent(file, e)) {
                throw e;
            }
        }
        throw notFound(chunk);
    }

    private StorageException notFound(ChunkName chunk) throws IOException {
        root.verify();
        return new StorageException(
                Kind.NOT_FOUND,
                "chunk " + chunk.name() + " does not exist in " + root.path()
                        + "; check whether it was deleted externally");
    }

    private static StorageException invalidOffset(ChunkName chunk, long required, long size) {
        return new StorageException(
                Kind.INVALID_OFFSET,
                "chunk " + chunk.name() + " has " + size + " bytes, expected at least " + required);
    }
}
