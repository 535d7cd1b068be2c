/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.server.FatalErrors;
import io.headrace.server.StartException;
import io.headrace.server.Started;
import io.headrace.server.settings.Settings;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.claim.DirectoryTokenIssuer;
import io.headrace.tiering.claim.StorageClaim;
import io.headrace.tiering.claim.TokenIssuer;
import java.nio.file.Path;

/**
 * The two storage claims of a single server. The journal claims the checkpoints, and the checkpoints claim long-term storage, so the server
 * detects an older copy of the whole data directory or of a part of it.
 */
public final class LocalClaims {
    private LocalClaims() {}

    /**
     * Opens the storage of checkpoints under the journal's claim. Blocks.
     *
     * @throws StartException if the journal is older than the checkpoints
     */
    public static ChunkStorage openCheckpoints(Path data, Started started) {
        try {
            ChunkStorage checkpoints = started.add(
                    "chunks",
                    ChunkStorages.open(data.resolve(LocalJournal.CHECKPOINTS).toUri()),
                    ChunkStorage::close);
            ChunkStorage tokens = started.add(
                    "journal tokens",
                    ChunkStorages.open(data.resolve("journal/claim").toUri()),
                    ChunkStorage::close);
            TokenIssuer issuer = new DirectoryTokenIssuer(
                    tokens,
                    checkpoints,
                    () -> "journal",
                    file -> "the journal in " + data
                            + " is older than the checkpoints next to it, and using it would delete newer events: restore the whole"
                            + " data directory from one backup. To accept the loss, create the empty file journal/claim/"
                            + file);
            ChunkStorage guarded = started.add(
                            "checkpoint claim",
                            new StorageClaim(checkpoints, issuer, StorageClaim.PERIOD, FatalErrors::endNow),
                            StorageClaim::close)
                    .guard(checkpoints);
            new SyncChunkClient(guarded).identity();
            return guarded;
        } catch (StorageException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns the issuer for the claim on long-term storage. */
    public static TokenIssuer longTermIssuer(ChunkStorage checkpoints, ChunkStorage longTerm) {
        return new DirectoryTokenIssuer(
                checkpoints,
                longTerm,
                new SyncChunkClient(checkpoints)::identity,
                file -> "another copy of this data directory uses the long-term storage (--" + Settings.TIER2.name()
                        + "), or has used it since this one did, and each copy deletes data that the other needs: use that copy"
                        + " from now on, or start this one with a copy of the storage of the same age. To use this one with the"
                        + " data that is left for it, stop the other and create the empty file chunks/" + file
                        + " in this data directory");
    }
}
