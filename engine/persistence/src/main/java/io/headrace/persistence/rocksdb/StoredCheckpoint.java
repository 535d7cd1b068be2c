/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.Checkpoint;

/**
 * What an owner remembers about a checkpoint. It omits the embedded content, because a node has hundreds of checkpoints.
 *
 * @param file the {@link ManifestChunk}
 */
record StoredCheckpoint(Manifest manifest, StoredFile file) {
    static StoredCheckpoint of(Checkpoint checkpoint, ManifestChunk content) {
        return new StoredCheckpoint(
                content.manifest(),
                CheckpointChunkStore.describe(CheckpointUploader.manifestChunk(checkpoint), content.encode()));
    }
}
