/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.file;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.worker.DirectoryWalker;
import io.headrace.tiering.worker.DirectoryWalker.Entry;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, syncs, lists and deletes directories under the storage root. A directory is created with its first chunk and
 * deleted with its last.
 */
final class ChunkDirectoryManager implements DirectoryWalker.DirectoryReader {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkDirectoryManager.class);
    private static final int MAX_SYNCED = 10_000;
    private static final int MAX_ATTEMPTS = 10;

    /** Number of names read at a time and cached for subsequent pages of a listing (about 1 MB). */
    static final int LISTING_BATCH_SIZE = 20_000;

    /** Maximum number of directories with cached names. */
    private static final int MAX_CACHED_LISTINGS = 16;

    private final FileStorageRoot root;
    private final FileOpener channels;

    /** Directories whose own entries and ancestor entries have been synced. */
    private final Set<Path> synced = ConcurrentHashMap.newKeySet();

    /** Cached names for listings in progress. Avoids reading the entire directory for each page. */
    private final Map<Path, AtomicReference<@Nullable NameBatch>> listingCache = new ConcurrentHashMap<>();

    /**
     * Consecutive names in a directory, in ascending order.
     *
     * @param after the exclusive lower bound
     * @param isLast whether the batch reaches the end of the directory
     */
    private record NameBatch(String after, List<String> names, boolean isLast) {

        /** Returns the names after {@code last}, or null on a cache miss. */
        @Nullable
        List<String> next(String last, int max) {
            int found = Collections.binarySearch(names, last);
            int from = found < 0 ? -found - 1 : found + 1;
            boolean isCached = last.compareTo(after) >= 0 && (isLast || names.size() - from >= max);
            return isCached ? names.subList(from, Math.min(from + max, names.size())) : null;
        }
    }

    ChunkDirectoryManager(FileStorageRoot root, FileOpener channels) {
        this.root = root;
        this.channels = channels;
    }

    /** Creates a file or a link. */
    interface FileCreator<T> {
        T create(Path file) throws IOException;
    }

    /**
     * Creates a file and any missing parent directories. The caller must then call {@link #syncEntries}.
     *
     * @param creator creates the file and propagates file system exceptions for existing or missing paths
     * @throws StorageException ALREADY_EXISTS if the chunk exists, BAD_REQUEST if the name is a directory or has
     *     another chunk as an ancestor
     */
    <T> T create(ChunkName chunk, FileCreator<T> creator) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return creator.create(file(chunk));
            } catch (FileAlreadyExistsException e) {
                throw nameConflict(chunk, e);
            } catch (NoSuchFileException e) {
                // Retry, because another worker may delete the directory after removing its last chunk.
                if (attempt == MAX_ATTEMPTS) {
                    throw e;
                }
                root.verify();
                createDirectories(chunk);
            } catch (IOException e) {
                if (hasFileAncestor(file(chunk))) {
                    throw nameConflict(chunk, e);
                }
                throw e;
            }
        }
    }

    /** Returns whether the file definitely does not exist. */
    boolean isAbsent(Path file, IOException e) {
        return e instanceof NoSuchFileException || hasFileAncestor(file);
    }

    private boolean hasFileAncestor(Path file) {
        Path ancestor = file.getParent();
        while (ancestor != null && !ancestor.equals(root.path())) {
            if (Files.isRegularFile(ancestor)) {
                return true;
            }
            ancestor = ancestor.getParent();
        }
        return false;
    }

    Path file(ChunkName chunk) {
        return path(chunk.segments());
    }

    /** Returns the directory that contains a chunk. */
    Path directory(ChunkName chunk) {
        return path(chunk.directory());
    }

    private Path path(List<String> segments) {
        Path path = root.path();
        for (String segment : segments) {
            path = path.resolve(segment);
        }
        return path;
    }

    /** Syncs a directory's entries. */
    void sync(Path directory) throws IOException {
        sync(directory, channels);
    }

    static void sync(Path directory, FileOpener channels) throws IOException {
        try (FileChannel channel = channels.open(directory, Set.of(StandardOpenOption.READ))) {
            channel.force(true);
        }
    }

    /** Makes the absence of a chunk durable, because an earlier deletion may have stopped before its sync. */
    void syncAbsence(ChunkName chunk) throws IOException {
        try {
            sync(directory(chunk));
        } catch (IOException e) {
            if (!isAbsent(file(chunk), e)) {
                throw e;
            }
        }
    }

    /** Removes the empty parent directories of a deleted chunk. Failures are harmless and ignored. */
    void prune(ChunkName chunk) {
        Path directory = directory(chunk);
        while (directory != null && !directory.equals(root.path())) {
            synced.remove(directory);
            try {
                Files.delete(directory);
            } catch (NoSuchFileException e) {
                // Already deleted by another worker.
            } catch (DirectoryNotEmptyException e) {
                return;
            } catch (IOException e) {
                LOG.debug("Failed to delete empty directory {}", directory, e);
                return;
            }
            directory = directory.getParent();
        }
    }

    @Override
    public List<Entry> entries(List<String> directory, String after, int max) throws IOException {
        Path path = path(directory);
        List<Entry> entries = new ArrayList<>();
        String last = after;
        while (true) {
            int remaining = max - entries.size();
            List<String> names = names(path, last, remaining);
            for (String name : names) {
                addIfExists(entries, path.resolve(name));
                last = name;
            }
            if (names.size() < remaining || entries.size() == max) {
                return entries;
            }
        }
    }

    /** Returns up to {@code max} names that sort after {@code after}. */
    private List<String> names(Path directory, String after, int max) throws IOException {
        if (after.isEmpty()) {
            // A new listing must include all current files, so invalidate the cached names.
            listingCache.remove(directory);
        }
        if (listingCache.size() >= MAX_CACHED_LISTINGS && !listingCache.containsKey(directory)) {
            listingCache.clear();
        }
        AtomicReference<@Nullable NameBatch> cacheEntry =
                listingCache.computeIfAbsent(directory, d -> new AtomicReference<>());
        NameBatch cached = cacheEntry.get();
        List<String> next = cached == null ? null : cached.next(after, max);
        if (next == null) {
            List<String> read = read(directory, after);
            cacheEntry.set(new NameBatch(after, read, read.size() < LISTING_BATCH_SIZE));
            next = read.subList(0, Math.min(max, read.size()));
        }
        if (next.size() < max) {
            listingCache.remove(directory);
        }
        return next;
    }

    /** Scans a directory for the first {@link #LISTING_BATCH_SIZE} names that sort after {@code after}. */
    private List<String> read(Path directory, String after) throws IOException {
        TreeSet<String> names = new TreeSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                String name = file.getFileName().toString();
                if (!name.startsWith(".") && name.compareTo(after) > 0) {
                    names.add(name);
                    if (names.size() > LISTING_BATCH_SIZE) {
                        names.pollLast();
                    }
                }
            }
        } catch (NoSuchFileException e) {
            root.verify();
        } catch (NotDirectoryException e) {
            root.verify();
            LOG.debug("Cannot list {} because it is a chunk, not a directory", directory, e);
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return List.copyOf(names);
    }

    private void addIfExists(List<Entry> entries, Path file) throws IOException {
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            entries.add(new Entry(file.getFileName().toString(), attributes.isDirectory(), attributes.size()));
        } catch (NoSuchFileException e) {
            root.verify();
            LOG.debug("File {} was deleted during listing", file, e);
        }
    }

    /** Syncs the directory entries of a chunk and its ancestors. */
    void syncEntries(ChunkName chunk) throws IOException {
        Path directory = directory(chunk);
        sync(directory);
        if (synced.contains(directory)) {
            return;
        }
        for (int depth = chunk.directory().size() - 1; depth >= 0; depth--) {
            sync(path(chunk.directory().subList(0, depth)));
        }
        if (synced.size() >= MAX_SYNCED) {
            synced.clear();
        }
        synced.add(directory);
    }

    private void createDirectories(ChunkName chunk) throws IOException {
        Path directory = root.path();
        for (String segment : chunk.directory()) {
            directory = directory.resolve(segment);
            synced.remove(directory);
            try {
                Files.createDirectory(directory);
            } catch (FileAlreadyExistsException e) {
                if (!Files.isDirectory(directory)) {
                    throw nameConflict(chunk, e);
                }
            } catch (NoSuchFileException e) {
                // The parent was deleted concurrently; the caller retries from the root.
                return;
            }
        }
    }

    private StorageException nameConflict(ChunkName chunk, IOException cause) {
        if (Files.isRegularFile(file(chunk))) {
            return new StorageException(
                    Kind.ALREADY_EXISTS, "chunk " + chunk.name() + " already exists; use a different name", cause);
        }
        return new StorageException(
                Kind.BAD_REQUEST,
                "cannot create chunk " + chunk.name() + ": the path is a directory, or a parent path is a chunk ("
                        + cause.getMessage() + "); use a different name",
                cause);
    }
}
