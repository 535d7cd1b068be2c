/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.file;

import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.worker.StorageMarker;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The root directory of a file storage. The marker file {@value StorageMarker#NAME} distinguishes it from the empty mount
 * point of an unmounted file system. If the marker is missing or has changed, chunks are reported as unavailable, never
 * as missing.
 *
 * <pre>
 * .headrace-chunks     the marker
 * .temporary/          incomplete files, hard-linked to their final names on completion
 * &#64;retained/           journal files that chunks refer to; see {@link io.headrace.tiering.retained}
 * a/b/c                the chunk a/b/c, segments escaped
 * </pre>
 */
final class FileStorageRoot {
    private static final Logger LOG = LoggerFactory.getLogger(FileStorageRoot.class);
    private static final String TEMPORARY = ".temporary";
    private static final Duration TEMPORARY_FILE_TTL = Duration.ofDays(1);

    private final Path directory;

    /** The identity that was first read from the marker; empty until then. */
    private volatile String identity = "";

    private FileStorageRoot(Path directory) {
        this.directory = directory;
    }

    /**
     * Opens a storage root, initializing the directory if it is empty or missing.
     *
     * @throws StorageException BAD_REQUEST if the directory contains unrelated files
     */
    static FileStorageRoot open(Path directory) throws IOException {
        createDirectories(directory);
        FileStorageRoot root = new FileStorageRoot(directory);
        if (root.readIdentity().isEmpty()) {
            root.verifyEmpty();
        }
        Files.createDirectories(root.temporaryDirectory());
        root.verifyHardLinkSupport();
        if (root.readIdentity().isEmpty()) {
            root.writeMarker();
        }
        root.identity = root.readIdentity();
        root.deleteTemporaryFiles(Instant.now().minus(TEMPORARY_FILE_TTL));
        return root;
    }

    /**
     * Opens an initialized storage root without writing to it.
     *
     * @throws StorageException NOT_FOUND if the directory has no marker
     */
    static FileStorageRoot openExisting(Path directory) throws IOException {
        FileStorageRoot root = new FileStorageRoot(directory);
        root.identity = root.readIdentity();
        if (root.identity.isEmpty()) {
            throw new StorageException(Kind.NOT_FOUND, root.marker() + " is missing; copy hidden files too");
        }
        return root;
    }

    /** Opens a storage root without accessing it. It is unavailable until the directory has a marker. */
    static FileStorageRoot openLazily(Path directory) {
        return new FileStorageRoot(directory);
    }

    /** Creates a directory and any missing parents, and syncs their directory entries. */
    private static void createDirectories(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent == null || Files.isDirectory(directory)) {
            return;
        }
        createDirectories(parent);
        Files.createDirectories(directory);
        ChunkDirectoryManager.sync(parent, FileOpener.DEFAULT);
    }

    Path path() {
        return directory;
    }

    /** Returns a unique path for a temporary file. */
    Path newTemporaryPath() {
        return temporaryDirectory().resolve(UUID.randomUUID().toString());
    }

    /**
     * Verifies that the directory still has its original identity. Must be called before reporting a chunk as missing
     * and before creating a file. The presence of a marker is not sufficient: a server started before the file system
     * was mounted may have written one to the mount point.
     *
     * @throws StorageException UNAVAILABLE if the identity does not match
     */
    void verify() throws IOException {
        String current = readIdentity();
        if (identity.isEmpty() && !current.isEmpty()) {
            identity = current;
        }
        if (current.isEmpty() || !current.equals(identity)) {
            throw new StorageException(
                    Kind.UNAVAILABLE,
                    marker() + " is missing or belongs to another storage, so the chunks in " + directory
                            + " are unavailable; remount the file system");
        }
    }

    /** Reads the identity from the marker. Returns an empty string if the marker is missing. */
    private String readIdentity() throws IOException {
        try {
            return StorageMarker.parseIdentity(Files.readAllBytes(marker()), directory.toString());
        } catch (NoSuchFileException e) {
            return "";
        }
    }

    private void verifyEmpty() throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                String name = entry.getFileName().toString();
                if (!name.startsWith(".") && !name.equals("lost+found")) {
                    throw new StorageException(
                            Kind.BAD_REQUEST,
                            directory + " contains other files (such as " + name + ") but no " + StorageMarker.NAME
                                    + "; use an empty directory");
                }
            }
        }
    }

    /** Writes and syncs the marker. It must be durable first, because chunks are unreadable without it. */
    private void writeMarker() throws IOException {
        Path temporaryFile = newTemporaryPath();
        try (FileChannel channel =
                FileChannel.open(temporaryFile, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            DiskPacer.NONE.write(channel, 0, Unpooled.wrappedBuffer(StorageMarker.generate()), true);
            Files.createLink(marker(), temporaryFile);
            ChunkDirectoryManager.sync(directory, FileOpener.DEFAULT);
        } catch (FileAlreadyExistsException e) {
            LOG.debug("Marker in {} was created concurrently by another process", directory, e);
        } finally {
            Files.delete(temporaryFile);
        }
    }

    /**
     * Verifies that hard links are supported. A put requires them, because only linking is atomic and never replaces an
     * existing file.
     */
    private void verifyHardLinkSupport() throws IOException {
        Path file = newTemporaryPath();
        Path link = newTemporaryPath();
        Files.createFile(file);
        try {
            Files.createLink(link, file);
            Files.delete(link);
        } catch (UnsupportedOperationException e) {
            throw hardLinksUnsupported(e);
        } catch (FileAlreadyExistsException | NoSuchFileException e) {
            throw e;
        } catch (IOException e) {
            throw hardLinksUnsupported(e);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private StorageException hardLinksUnsupported(Exception e) {
        return new StorageException(
                Kind.BAD_REQUEST,
                "the file system at " + directory + " does not support hard links (" + e.getMessage()
                        + "); use a different file system",
                e);
    }

    /** Deletes abandoned temporary files that were last written before the cutoff. */
    void deleteTemporaryFiles(Instant cutoff) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(temporaryDirectory())) {
            for (Path file : files) {
                if (isOlder(file, cutoff)) {
                    LOG.info("Deleting abandoned temporary file {}", file);
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    private static boolean isOlder(Path file, Instant cutoff) throws IOException {
        try {
            return Files.getLastModifiedTime(file).toInstant().isBefore(cutoff);
        } catch (NoSuchFileException e) {
            LOG.trace("Temporary file {} was already removed by another process", file, e);
            return false;
        }
    }

    private Path marker() {
        return directory.resolve(StorageMarker.NAME);
    }

    private Path temporaryDirectory() {
        return directory.resolve(TEMPORARY);
    }
}
