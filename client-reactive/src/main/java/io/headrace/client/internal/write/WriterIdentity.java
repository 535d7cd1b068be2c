/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Supplies the writer IDs and event numbers of appends. A segment keeps the last number of every ID that has written to it. Writers that
 * replace each other can therefore share an identity, so that they leave one ID per segment instead of one each. Their numbers then keep
 * increasing, which is all that the segment store requires.
 *
 * <p>Two writers that share an identity must never use the same segment at the same time. Thread-safe.
 */
public final class WriterIdentity {
    private final UUID salt = UUID.randomUUID();
    private final AtomicLong lastNumber = new AtomicLong();

    /** Returns the writer ID for a segment. IDs must differ, because a connection routes each to one segment. */
    public UUID writerId(String segment) {
        UUID hash = UUID.nameUUIDFromBytes(segment.getBytes(StandardCharsets.UTF_8));
        // The upper half keeps the version of a random ID, which determines the number's lifetime.
        return new UUID(salt.getMostSignificantBits(), salt.getLeastSignificantBits() ^ hash.getMostSignificantBits());
    }

    /** Reserves consecutive event numbers, and returns the number before the first. */
    public long reserve(int events) {
        return lastNumber.getAndAdd(events);
    }
}
