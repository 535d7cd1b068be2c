/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

/**
 * Timing settings and queue limits for local partitions.
 *
 * @param tickMillis the tick interval
 * @param firstBackOffMillis the initial backoff before a failed partition is reopened; doubles with each consecutive
 *     failure
 * @param maxBackOffMillis the maximum backoff, and the time that a partition must serve before the backoff is reset
 * @param waitingCommands the maximum number of commands queued for a recovering partition
 * @param waitingBytes the maximum total size of the queued commands
 */
public record HostOptions(
        long tickMillis, long firstBackOffMillis, long maxBackOffMillis, int waitingCommands, long waitingBytes) {

    public static final HostOptions DEFAULT = new HostOptions(100, 50, 10_000, 10_000, 32L << 20);

    public HostOptions {
        if (tickMillis < 1 || firstBackOffMillis < 1 || maxBackOffMillis < firstBackOffMillis) {
            throw new IllegalArgumentException(
                    "tick interval and initial backoff must be at least 1 ms, and maximum backoff at"
                            + " least the initial backoff, got " + tickMillis + ", " + firstBackOffMillis + " and "
                            + maxBackOffMillis);
        }
        if (waitingCommands < 1 || waitingBytes < 1) {
            throw new IllegalArgumentException("command queue limits must be positive, got " + waitingCommands
                    + " commands and " + waitingBytes + " bytes");
        }
    }
}
