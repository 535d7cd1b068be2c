/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SyncChunkClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ArchiveClaimTest {
    @TempDir
    Path directory;

    private ChunkStorage storage;
    private SyncChunkClient unguarded;

    @BeforeEach
    void openStorage() {
        storage = ChunkStorages.open(directory.resolve("archive").toUri());
        unguarded = new SyncChunkClient(storage);
    }

    @AfterEach
    void closeStorage() {
        storage.close();
    }

    @Test
    void allowsDeletionOnlyAfterCommit() {
        String orphan = write(open(0));
        ArchiveClaim claim = open(0);
        assertCannotDelete(claim, orphan);
        commit(claim);
        new SyncChunkClient(claim.guarded()).delete(orphan);
        assertThat(unguarded.list("")).containsExactlyInAnyOrder("points/0000000001", "state/completed");
    }

    @Test
    void protectsCurrentPointAndChunksOfLaterBackup() {
        ArchiveClaim claim = open(0);
        commit(claim);
        assertCannotDelete(claim, "points/0000000001");
        assertCannotDelete(claim, write(open(1)));
        assertThatThrownBy(() -> new SyncChunkClient(claim.guarded()).put("points/0000000002", "b"))
                .hasMessageContaining("holds no claim");
    }

    /** Version 0.2.0 writes its restore points directly. */
    @Test
    void losesClaimToBackupOfPreviousRelease() {
        ArchiveClaim claim = open(0);
        String own = write(claim);
        commit(claim);
        unguarded.put("points/0000000002", "b");
        assertThatThrownBy(() -> commit(claim)).hasMessageContaining("concurrent backup");
        assertCannotDelete(claim, own);
    }

    @Test
    void rejectsServerUnlessStorageAlreadyHasServerData() {
        ArchiveClaim claim = open(0);
        write(claim);
        commit(claim);
        assertThatThrownBy(this::claimAsServer).hasMessageContaining("contains a backup archive");
        assertThat(unguarded.list("")).hasSize(3);

        unguarded.put("segments-0-0123456789abcdef/1", "events");
        claimAsServer();
    }

    @Test
    void rejectsStorageClaimedByServer() {
        claimAsServer();
        assertThatThrownBy(() -> open(0)).hasMessageContaining("a server uses this storage");
    }

    private void claimAsServer() {
        try (ChunkStorage tokens =
                        ChunkStorages.open(directory.resolve("server").toUri());
                StorageClaim claim = new StorageClaim(
                        storage,
                        new DirectoryTokenIssuer(
                                tokens, storage, () -> "server", Optional.empty(), (file, isOlder) -> file),
                        Duration.ofDays(1),
                        reason -> {})) {
            new SyncChunkClient(claim.guard(storage)).identity();
        }
    }

    private ArchiveClaim open(int point) {
        CompletableFuture<ArchiveClaim> opened = new CompletableFuture<>();
        ArchiveClaim.open(storage, point, Runnable::run, Callback.of(opened::complete, opened::completeExceptionally));
        return opened.join();
    }

    private static String write(ArchiveClaim claim) {
        String chunk = claim.newChunkName();
        new SyncChunkClient(claim.guarded()).put(chunk, "events");
        return chunk;
    }

    private static void commit(ArchiveClaim claim) {
        CompletableFuture<Set<String>> committed = new CompletableFuture<>();
        claim.commit(new byte[] {'a'}, Callback.of(committed::complete, committed::completeExceptionally));
        committed.join();
    }

    private static void assertCannotDelete(ArchiveClaim claim, String chunk) {
        assertThatThrownBy(() -> new SyncChunkClient(claim.guarded()).delete(chunk))
                .hasMessageContaining("holds no claim");
    }
}
