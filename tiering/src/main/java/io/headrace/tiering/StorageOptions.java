/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.headrace.tiering.compression.CompressionPolicy;

/**
 * Timeouts, resource limits and compression for a storage. All numbers must be at least 1.
 *
 * @param deadlineMillis the timeout for an operation without data, including time spent in the queue
 * @param minBytesPerSecond the minimum expected throughput; the timeout is extended by the time needed to transfer
 *     the operation's data at this rate
 * @param maxBytesInFlight the maximum memory held by concurrent operations, and therefore by any single operation
 * @param maxWaiting the maximum number of queued operations; further operations are rejected
 * @param workers the maximum number of concurrent operations
 * @param compression applies to writes that have a {@link ChunkLabel}
 */
public record StorageOptions(
        long deadlineMillis,
        long minBytesPerSecond,
        long maxBytesInFlight,
        int maxWaiting,
        int workers,
        CompressionPolicy compression) {

    public static final StorageOptions DEFAULTS =
            new StorageOptions(30_000, 1 << 20, 256L << 20, 10_000, 16, CompressionPolicy.fixed(true));

    public StorageOptions {
        if (deadlineMillis < 1 || minBytesPerSecond < 1 || maxBytesInFlight < 1 || maxWaiting < 1 || workers < 1) {
            throw new IllegalArgumentException("all storage options must be at least 1");
        }
    }

    /** Returns the timeout in milliseconds for an operation that transfers the given number of bytes. */
    public long deadlineMillis(long bytes) {
        return deadlineMillis
                + bytes / minBytesPerSecond * 1_000
                + bytes % minBytesPerSecond * 1_000 / minBytesPerSecond;
    }

    public StorageOptions withDeadlineMillis(long millis) {
        return new StorageOptions(millis, minBytesPerSecond, maxBytesInFlight, maxWaiting, workers, compression);
    }

    public StorageOptions withMaxBytesInFlight(long bytes) {
        return new StorageOptions(deadlineMillis, minBytesPerSecond, bytes, maxWaiting, workers, compression);
    }

    public StorageOptions withMaxWaiting(int operations) {
        return new StorageOptions(
                deadlineMillis, minBytesPerSecond, maxBytesInFlight, operations, workers, compression);
    }

    public StorageOptions withWorkers(int count) {
        return new StorageOptions(deadlineMillis, minBytesPerSecond, maxBytesInFlight, maxWaiting, count, compression);
    }

    public StorageOptions withCompression(CompressionPolicy policy) {
        return new StorageOptions(deadlineMillis, minBytesPerSecond, maxBytesInFlight, maxWaiting, workers, policy);
    }
}
