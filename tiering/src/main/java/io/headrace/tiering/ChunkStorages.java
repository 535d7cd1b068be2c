/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.headrace.tiering.file.FileChunkStorage;
import io.headrace.tiering.retained.RetainedFileManager;
import io.headrace.tiering.retained.RetainedFileOptions;
import io.headrace.tiering.retained.SharedJournal;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;

/**
 * Opens a storage by address:
 *
 * <pre>
 * file:///var/lib/headrace/chunks
 *     a local or NFS directory
 * </pre>
 *
 * <p>Each {@link ChunkStorageProvider} on the class path adds another scheme.
 */
public final class ChunkStorages {
    private static final String FILE = "file";

    private ChunkStorages() {}

    /**
     * Opens a storage with the default options.
     *
     * @see #open(URI, StorageOptions)
     */
    public static ChunkStorage open(URI address) {
        return open(address, StorageOptions.DEFAULTS);
    }

    /**
     * Opens a storage. May block. Remote backends are not contacted until the first operation.
     *
     * @throws StorageException BAD_REQUEST if the address is invalid, UNAVAILABLE if the directory is inaccessible
     */
    public static ChunkStorage open(URI address, StorageOptions options) {
        String scheme = address.getScheme() == null ? "" : address.getScheme().toLowerCase(Locale.ROOT);
        if (scheme.equals(FILE)) {
            return FileChunkStorage.open(directory(address), options);
        }
        List<String> schemes = new ArrayList<>(List.of(FILE));
        for (ChunkStorageProvider provider : ServiceLoader.load(ChunkStorageProvider.class)) {
            if (provider.scheme().equals(scheme)) {
                return provider.open(address, options);
            }
            schemes.add(provider.scheme());
        }
        throw StorageAddress.invalid(address, "must begin with " + String.join(": or ", schemes) + ":");
    }

    /**
     * Opens a storage that has been used before, without writing to it. Blocks.
     *
     * @throws StorageException NOT_FOUND if the address has no storage
     */
    public static ChunkStorage openExisting(URI address) {
        if (FILE.equalsIgnoreCase(address.getScheme())) {
            return FileChunkStorage.openExisting(directory(address));
        }
        ChunkStorage storage = open(address);
        try {
            // Asking an unused storage for its identity would initialize it.
            if (new SyncChunkClient(storage).isEmpty()) {
                throw new StorageException(StorageException.Kind.NOT_FOUND, "the storage is empty; check its address");
            }
            return storage;
        } catch (StorageException e) {
            storage.close();
            throw e;
        }
    }

    /**
     * Opens a storage that has been used before, and that may be unavailable now. A directory is neither accessed nor
     * initialized, so it may be read-only or unmounted.
     *
     * @throws StorageException BAD_REQUEST if the address is invalid
     */
    public static ChunkStorage openLazily(URI address, StorageOptions options) {
        return FILE.equalsIgnoreCase(address.getScheme())
                ? FileChunkStorage.openLazily(directory(address), options)
                : open(address, options);
    }

    /** Opens a directory on the journal's disk, with paced writes and deletions. Blocks. */
    public static ChunkStorage openPaced(Path directory, DiskPacer pacer) {
        return FileChunkStorage.open(directory, StorageOptions.DEFAULTS, pacer);
    }

    /**
     * A storage and the manager of its retained files, if this process manages any.
     *
     * @param retained must be started by the caller, and is closed with the storage
     */
    public record Opened(ChunkStorage storage, Optional<RetainedFileManager> retained) {}

    /** Opens a directory whose chunks may refer to journal files; see {@link RetainedFileManager#open}. Blocks. */
    public static Opened openShared(
            Path directory,
            StorageOptions options,
            DiskPacer pacer,
            SharedJournal journal,
            RetainedFileOptions retention) {
        FileChunkStorage storage = FileChunkStorage.open(directory, options, pacer);
        return new Opened(storage, storage.shareFilesWith(journal, retention));
    }

    /**
     * Returns the directory of a {@code file:} address.
     *
     * @throws StorageException BAD_REQUEST if the address is invalid
     */
    public static Path directory(URI address) {
        StorageAddress.parameters(address, Set.of());
        String host = address.getAuthority();
        if (host != null && !host.equals("localhost")) {
            throw StorageAddress.invalid(address, "file URI must not have a host; use file:///path with three slashes");
        }
        if (address.getPath() == null || !address.getPath().startsWith("/")) {
            throw StorageAddress.invalid(address, "path must be absolute, as in file:///var/lib/headrace");
        }
        return Path.of(address.getPath());
    }

    /** Deletes the incomplete files of a storage directory that were last written before the cutoff. Blocks. */
    public static void deleteTemporaryFiles(Path directory, Instant cutoff) throws IOException {
        FileChunkStorage.deleteTemporaryFiles(directory, cutoff);
    }
}
