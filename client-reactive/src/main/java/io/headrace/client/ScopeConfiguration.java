/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Duration;
import java.util.Optional;

/**
 * The settings of a scope. Build an instance from {@link #defaults} and the {@code with} methods.
 *
 * @param createOnAppend the configuration of streams that a write creates, or empty if writes do not create streams
 * @param deleteEmptyAfter how long a stream may hold no events before it is deleted, or zero to keep it. Applies only to
 *     one-segment streams that a write created while this was positive
 * @param maxStreams the maximum number of streams, excluding internal ones, or 0 for no limit
 * @param combinedStream the stream that receives a copy of each event of the others, or empty if there is none
 */
public record ScopeConfiguration(
        Optional<StreamConfiguration> createOnAppend,
        Duration deleteEmptyAfter,
        long maxStreams,
        Optional<CombinedStream> combinedStream) {
    /** @throws IllegalArgumentException if the time or the limit is out of range */
    public ScopeConfiguration {
        if (!deleteEmptyAfter.isZero() && deleteEmptyAfter.toMillis() < 1) {
            throw new IllegalArgumentException(
                    "deleteEmptyAfter must be zero or at least 1 ms, got " + deleteEmptyAfter);
        }
        if (maxStreams < 0) {
            throw new IllegalArgumentException("maxStreams must not be negative, got " + maxStreams);
        }
    }

    /** Creates settings without a combined stream. */
    public ScopeConfiguration(
            Optional<StreamConfiguration> createOnAppend, Duration deleteEmptyAfter, long maxStreams) {
        this(createOnAppend, deleteEmptyAfter, maxStreams, Optional.empty());
    }

    /** Returns the settings of a new scope, which neither creates, deletes nor limits streams. */
    public static ScopeConfiguration defaults() {
        return new ScopeConfiguration(Optional.empty(), Duration.ZERO, 0);
    }

    /** Returns a copy in which the first write to a stream creates it with the given configuration. */
    public ScopeConfiguration withCreateOnAppend(StreamConfiguration streams) {
        return new ScopeConfiguration(Optional.of(streams), deleteEmptyAfter, maxStreams, combinedStream);
    }

    /** Returns a copy with the given time until empty streams are deleted. Zero keeps them. */
    public ScopeConfiguration withDeleteEmptyAfter(Duration time) {
        return new ScopeConfiguration(createOnAppend, time, maxStreams, combinedStream);
    }

    /** Returns a copy with the given stream limit. Zero removes the limit. */
    public ScopeConfiguration withMaxStreams(long limit) {
        return new ScopeConfiguration(createOnAppend, deleteEmptyAfter, limit, combinedStream);
    }

    /**
     * Returns a copy with a {@link CombinedStream}, in which writes create streams with one segment unless they do already. Only a scope
     * without streams can get one, and its later settings must keep it. Its streams can then be created only by writes, and neither
     * scale nor have transactions.
     */
    public ScopeConfiguration withCombinedStream(String name, int segments) {
        return new ScopeConfiguration(
                createOnAppend.or(() -> Optional.of(StreamConfiguration.fixed(1))),
                deleteEmptyAfter,
                maxStreams,
                Optional.of(new CombinedStream(name, segments)));
    }
}
