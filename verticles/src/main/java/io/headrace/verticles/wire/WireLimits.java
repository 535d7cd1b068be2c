/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

/**
 * Limits the memory that peers can occupy with incomplete commands and unsent replies. The sizes are divided among
 * owners, and the conditions below apply to the share of a connection's owner.
 *
 * @param partialFrameBytes the limit for incomplete commands across all connections; when it is reached, connections
 *     with an incomplete command are paused
 * @param unsentBytes the limit for unsent replies across all connections; reads return less data as usage approaches it
 * @param firstFrameMillis the time allowed for the first command to arrive before the connection is closed
 * @param frameMillis the time allowed for any command to arrive completely before the connection is closed
 * @param stalledMillis replaces {@code frameMillis} while {@code partialFrameBytes} is reached. Also the timeout for a
 *     peer that is not reading its replies while {@code unsentBytes} is under pressure or the request
 *     budget is full
 */
public record WireLimits(
        long partialFrameBytes, long unsentBytes, long firstFrameMillis, long frameMillis, long stalledMillis) {

    /** The default limits of 128 MiB each. A maximum-size command must arrive at 140 KB/s or faster. */
    public static final WireLimits DEFAULT = new WireLimits(128 << 20, 128 << 20, 30_000, 120_000, 5_000);

    public WireLimits {
        if (partialFrameBytes < 1 || unsentBytes < 1 || firstFrameMillis < 1 || frameMillis < 1 || stalledMillis < 1) {
            throw new IllegalArgumentException("limits must be positive, got partialFrameBytes=" + partialFrameBytes
                    + ", unsentBytes=" + unsentBytes + ", firstFrameMillis=" + firstFrameMillis + ", frameMillis="
                    + frameMillis + ", stalledMillis=" + stalledMillis);
        }
    }
}
