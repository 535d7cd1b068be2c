/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

/**
 * Bytes that are stored in a chunk.
 *
 * @param name of the file in a database's directory; empty if it is none
 * @param chunk name of the chunk, which holds them and nothing else
 * @param length in bytes
 * @param crc their CRC32C
 */
record StoredFile(String name, String chunk, long length, int crc) {
    /** Appended to the name of a chunk for its second copy. Checkpoints of version 0.1.0 have no copies. */
    static final String COPY_SUFFIX = ".copy";

    StoredFile copy() {
        return new StoredFile(name, chunk + COPY_SUFFIX, length, crc);
    }
}
