/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookieSpaceMonitor;

/** Derives a bookie's thread pool and cache sizes from its CPUs, direct memory limit and disk size. */
record BookieResources(int processors, long directBytes, long diskBytes) {
    private static final long MIB = 1L << 20;

    /** Each half of a cache must fit the largest entries, which are about 1 MiB. */
    private static final long MIN_CACHE_MIB = 8;

    /** Both caches are resident from the start. Half of this is still a long sequential write. */
    private static final long MAX_WRITE_CACHE_BYTES = 64 * MIB;

    /** Each thread allocates network buffers from its own arena in direct memory. */
    private static final long DIRECT_BYTES_PER_THREAD = 256 * MIB;

    /** Returns the size of each thread pool. There are three pools, and the machine often also runs a node. */
    int threads() {
        return (int) Math.max(1, Math.min(processors / 4, directBytes / DIRECT_BYTES_PER_THREAD));
    }

    /**
     * Returns the write cache size. One half accepts entries while the other is flushed, after which older journal
     * files are deleted. A killed bookie therefore replays about this much, which must fit in the disk's reserve.
     */
    long writeCacheMib() {
        long diskLimit = Math.min(diskBytes / 64, BookieSpaceMonitor.reserveBytes(diskBytes) / 4);
        return Math.max(MIN_CACHE_MIB, Math.min(Math.min(directBytes / 6, MAX_WRITE_CACHE_BYTES), diskLimit) / MIB);
    }

    /** Returns the memory that is kept for received entries: a power of two, and at most the limit of the journal's queue. */
    int requestBufferBytes() {
        return (int) Long.highestOneBit(Math.max(4 * MIB, Math.min(32 * MIB, directBytes / 16)));
    }

    /** Returns the read cache size, for partitions that are recovering or moving old data to long-term storage. */
    long readAheadMib() {
        return Math.max(MIN_CACHE_MIB, directBytes / 32 / MIB);
    }
}
