/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

/**
 * Resource limits shared by all databases in a process.
 *
 * @param cacheBytes the memory for blocks, filters, indexes and unflushed rows; at least 1 MiB
 * @param unflushedBytes the portion of the cache available to unflushed rows
 * @param threads the number of threads for each kind of I/O: reads, writes, restores and uploads; at least 1
 */
public record RocksOptions(long cacheBytes, long unflushedBytes, int threads) {
    public static final RocksOptions DEFAULT = new RocksOptions(96L << 20, 32L << 20, 4);

    /** Returns the defaults, scaled up for a heap above 1 GiB and for more than eight processors. */
    public static RocksOptions forThisProcess() {
        Runtime runtime = Runtime.getRuntime();
        long heapGib = Math.max(1, runtime.maxMemory() >> 30);
        return new RocksOptions(
                heapGib * DEFAULT.cacheBytes,
                heapGib * DEFAULT.unflushedBytes,
                Math.max(DEFAULT.threads, runtime.availableProcessors() / 2));
    }

    public RocksOptions {
        if (cacheBytes < 1 << 20 || unflushedBytes < 1 || unflushedBytes > cacheBytes || threads < 1) {
            throw new IllegalArgumentException(
                    "cacheBytes must be at least 1 MiB, unflushedBytes between 1 and cacheBytes, and threads"
                            + " positive, got " + cacheBytes + ", " + unflushedBytes + " and " + threads);
        }
    }
}
