/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import io.headrace.security.SecurityDocuments;
import io.headrace.security.SecurityStore;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import java.io.IOException;
import java.util.Base64;
import java.util.Locale;
import java.util.NavigableSet;
import java.util.Optional;

/**
 * Keeps a copy of a cluster's accounts and quotas in long-term storage, so that they survive the loss of ZooKeeper. The
 * copy omits the signing keys, with which a reader of the storage could impersonate any user.
 *
 * <p>The chunk {@code accounts/GENERATION} holds a {@link SecurityState} in Base64. Every node writes it. The empty chunk
 * {@code cluster-accounts} records that a copy has existed. All methods block.
 */
final class AccountBackup {
    private static final String DIRECTORY = "accounts/";

    private static final String MARKER = "cluster-accounts";

    private final SyncChunkClient storage;

    AccountBackup(ChunkStorage storage) {
        this.storage = new SyncChunkClient(storage);
    }

    /**
     * Returns the newest copy if it is newer than a generation.
     *
     * @throws IOException if that copy is corrupt, since an older source could restore a removed user
     */
    Optional<SecurityState> readNewerThan(long generation) throws IOException {
        while (true) {
            NavigableSet<String> names = list().tailSet(nameOf(generation), false);
            if (names.isEmpty()) {
                return Optional.empty();
            }
            String chunk = DIRECTORY + names.last();
            try {
                Optional<SecurityState> state = read(chunk);
                // Otherwise another node has just replaced it.
                if (state.isPresent()) {
                    return state;
                }
            } catch (IOException e) {
                throw new IOException(
                        chunk + " in long-term storage is unusable (" + e.getMessage()
                                + "): restore it, or run headrace cluster accounts import",
                        e);
            }
        }
    }

    /** Stores a copy unless an intact one exists, and deletes the older ones. */
    void write(SecurityState state) throws IOException {
        String name = nameOf(state.generation());
        if (!isIntact(DIRECTORY + name)) {
            SecurityDocuments documents = state.documents().with(SecurityStore.Document.SIGNING_KEYS, "");
            byte[] bytes = new SecurityState(state.generation(), documents).encode();
            putIfAbsent(DIRECTORY + name, Base64.getEncoder().encodeToString(bytes));
        }
        if (storage.read(MARKER).isEmpty()) {
            putIfAbsent(MARKER, "");
        }
        list().headSet(name).forEach(older -> storage.delete(DIRECTORY + older));
    }

    private void putIfAbsent(String chunk, String text) {
        try {
            storage.put(chunk, text);
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.ALREADY_EXISTS) {
                throw e;
            }
        }
    }

    /**
     * Verifies that the cluster has never had accounts. Call if there is no copy.
     *
     * @throws IOException otherwise, since the files of its first start could restore a removed user or an old password
     */
    void requireUnused() throws IOException {
        // Another node of a new cluster may have just written both.
        if (storage.read(MARKER).isPresent() && list().isEmpty()) {
            throw new IOException("the copy of the accounts in " + DIRECTORY + " of long-term storage is missing:"
                    + " restore it, or run headrace cluster accounts import with an export or with new accounts");
        }
    }

    /** Deletes the chunk if it is corrupt. */
    private boolean isIntact(String chunk) {
        try {
            return read(chunk).isPresent();
        } catch (IOException e) {
            storage.delete(chunk);
            return false;
        }
    }

    private Optional<SecurityState> read(String chunk) throws IOException {
        try {
            Optional<String> text = storage.read(chunk);
            return text.isEmpty()
                    ? Optional.empty()
                    : Optional.of(SecurityState.decode(Base64.getDecoder().decode(text.get())));
        } catch (IllegalArgumentException e) {
            throw new IOException("not Base64", e);
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.CORRUPT) {
                throw new IOException(e.getMessage(), e);
            }
            throw e;
        }
    }

    private NavigableSet<String> list() {
        NavigableSet<String> names = storage.list(DIRECTORY);
        names.removeIf(name -> !name.matches("[0-9]{19}"));
        return names;
    }

    private static String nameOf(long generation) {
        return String.format(Locale.ROOT, "%019d", generation);
    }
}
