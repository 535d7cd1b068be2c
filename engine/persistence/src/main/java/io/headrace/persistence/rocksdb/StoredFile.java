/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.netty.buffer.ByteBuf;

/**
 * Describes a checkpoint file that is stored in a chunk.
 *
 * @param name the file name in the database directory, or empty if this is not a database file
 * @param chunk the name of the chunk, which contains only this file; empty if the file is embedded in the manifest's chunk
 * @param length the length in bytes
 * @param crc the CRC32C of the content
 */
record StoredFile(String name, String chunk, long length, int crc) {
    /** Chunk name suffix for the second copy. */
    static final String COPY_SUFFIX = ".copy";

    StoredFile copy() {
        return new StoredFile(name, chunk + COPY_SUFFIX, length, crc);
    }

    static StoredFile embedded(String name, ByteBuf content) {
        return new StoredFile(
                name,
                "",
                content.readableBytes(),
                CheckpointChunkStore.describe("", content).crc());
    }

    boolean isEmbedded() {
        return chunk.isEmpty();
    }
}
