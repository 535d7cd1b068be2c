/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

/**
 * Timing settings and queue limits for local partitions.
 *
 * @param tickMillis the tick interval
 * @param initialBackoffMillis the initial backoff before a failed partition is reopened; doubles with each consecutive
 *     failure
 * @param maxBackoffMillis the maximum backoff, and the time that a partition must serve before the backoff is reset
 * @param maxQueuedCommands the maximum number of commands queued for a recovering partition
 * @param maxQueuedBytes the maximum total size of the queued commands
 * @param reconnectMillis how long clients take to find a partition's new owner; for this long, each event loop recovers
 *     only one partition at a time that no client is waiting for
 */
public record HostOptions(
        long tickMillis,
        long initialBackoffMillis,
        long maxBackoffMillis,
        int maxQueuedCommands,
        long maxQueuedBytes,
        long reconnectMillis) {

    public static final HostOptions DEFAULT = new HostOptions(100, 50, 10_000, 10_000, 32L << 20);

    /** The defaults for a cluster node. */
    public static final HostOptions CLUSTER = new HostOptions(100, 50, 10_000, 10_000, 32L << 20, 1_000);

    /** Creates options for a process that never takes partitions over from another. */
    public HostOptions(
            long tickMillis,
            long initialBackoffMillis,
            long maxBackoffMillis,
            int maxQueuedCommands,
            long maxQueuedBytes) {
        this(tickMillis, initialBackoffMillis, maxBackoffMillis, maxQueuedCommands, maxQueuedBytes, 0);
    }

    public HostOptions {
        if (tickMillis < 1 || initialBackoffMillis < 1 || maxBackoffMillis < initialBackoffMillis) {
            throw new IllegalArgumentException(
                    "tick interval and initial backoff must be at least 1 ms, and maximum backoff at"
                            + " least the initial backoff, got " + tickMillis + ", " + initialBackoffMillis + " and "
                            + maxBackoffMillis);
        }
        if (maxQueuedCommands < 1 || maxQueuedBytes < 1) {
            throw new IllegalArgumentException("command queue limits must be positive, got " + maxQueuedCommands
                    + " commands and " + maxQueuedBytes + " bytes");
        }
    }
}
