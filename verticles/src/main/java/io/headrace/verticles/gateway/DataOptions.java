/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.PeerLimits;
import java.time.InstantSource;
import java.util.Set;

/**
 * Limits for the HTTP and WebSocket data API.
 *
 * @param maxMessageBytes the maximum size of a request body or WebSocket message; at least 1 KiB
 * @param maxBytesInFlight the maximum size of unacknowledged published events across all connections, including
 *     per-event overhead. It applies to each event loop, and one owner gets half of it. At this limit, the gateway
 *     stops reading from publishers. The other budgets of an event loop are derived from it; see {@link io.headrace.verticles.net}
 * @param maxConnectionBytes the maximum size of unacknowledged events per WebSocket
 * @param pingMillis the interval between WebSocket pings and between keep-alive comments in event streams. A WebSocket
 *     is closed if it misses five pings, or does not complete a large message in that time
 * @param origins the origins allowed to make cross-origin requests, such as {@code https://shop.example}
 * @param clock the clock that stamps events, for reports of their age
 */
public record DataOptions(
        int maxMessageBytes,
        long maxBytesInFlight,
        long maxConnectionBytes,
        long pingMillis,
        Set<String> origins,
        InstantSource clock) {
    private static final int MIN_MESSAGE_BYTES = 1 << 10;

    /**
     * Defaults: 1 MiB messages, 32 MiB in flight, 1 MiB per connection, a 20 s ping interval and no
     * cross-origin access.
     */
    public static final DataOptions DEFAULT = new DataOptions(
            PeerLimits.MESSAGE_BYTES,
            PeerLimits.BYTES_IN_FLIGHT / 2,
            1L << 20,
            PeerLimits.TICK_MILLIS,
            Set.of(),
            InstantSource.system());

    /**
     * Validates the limits.
     *
     * @throws IllegalArgumentException if a limit is out of range
     */
    public DataOptions {
        origins = Set.copyOf(origins);
        if (maxMessageBytes < MIN_MESSAGE_BYTES || maxMessageBytes > maxBytesInFlight) {
            throw new IllegalArgumentException("maxMessageBytes must be between " + MIN_MESSAGE_BYTES + " and "
                    + maxBytesInFlight + ", got " + maxMessageBytes);
        }
    }

    public DataOptions withMaxMessageBytes(int bytes) {
        return new DataOptions(bytes, maxBytesInFlight, maxConnectionBytes, pingMillis, origins, clock);
    }

    public DataOptions withOrigins(Set<String> allowedOrigins) {
        return new DataOptions(
                maxMessageBytes, maxBytesInFlight, maxConnectionBytes, pingMillis, allowedOrigins, clock);
    }

    public DataOptions withClock(InstantSource newClock) {
        return new DataOptions(maxMessageBytes, maxBytesInFlight, maxConnectionBytes, pingMillis, origins, newClock);
    }

    public DataOptions withPingMillis(long millis) {
        return new DataOptions(maxMessageBytes, maxBytesInFlight, maxConnectionBytes, millis, origins, clock);
    }
}
