/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

/**
 * The capabilities of a storage backend.
 *
 * @param readableBeforeSeal whether acknowledged writes are immediately readable and survive a writer crash. If false,
 *     a chunk does not exist until it is sealed
 * @param openChunks the number of chunks that a process can safely keep open for writing, at least 1
 * @param minimumWriteBytes the minimum size of each {@link ChunkWriter} write except the last
 * @param merges whether {@link ChunkStorage#merge} is supported
 * @param referencesLog whether large writes can refer to their {@link LogRanges} instead of being copied
 * @param replicated whether the storage itself keeps redundant copies
 */
public record StorageTraits(
        boolean readableBeforeSeal,
        int openChunks,
        int minimumWriteBytes,
        boolean merges,
        boolean referencesLog,
        boolean replicated) {

    /** Describes an unreplicated storage that copies all data. */
    public StorageTraits(boolean readableBeforeSeal, int openChunks, int minimumWriteBytes, boolean merges) {
        this(readableBeforeSeal, openChunks, minimumWriteBytes, merges, false, false);
    }
}
