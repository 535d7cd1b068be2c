/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

/**
 * Resource limits shared by all databases in a process.
 *
 * @param cacheBytes the memory for blocks, filters, indexes and unflushed rows; at least 1 MiB
 * @param unflushedBytes the portion of the cache available to unflushed rows
 * @param readers the number of threads that read rows from disk; at least 1
 */
public record RocksOptions(long cacheBytes, long unflushedBytes, int readers) {
    public static final RocksOptions DEFAULT = new RocksOptions(96L << 20, 32L << 20, 4);

    public RocksOptions {
        if (cacheBytes < 1 << 20 || unflushedBytes < 1 || unflushedBytes > cacheBytes || readers < 1) {
            throw new IllegalArgumentException(
                    "cacheBytes must be at least 1 MiB, unflushedBytes between 1 and cacheBytes, and readers"
                            + " positive, got " + cacheBytes + ", " + unflushedBytes + " and " + readers);
        }
    }
}
