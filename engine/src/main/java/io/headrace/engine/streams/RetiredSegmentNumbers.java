/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.api.StreamName;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the next segment number of deleted streams or tables, so that segment names are never reused. Recently deleted
 * names have their own entries. Older names are evicted and share the highest evicted number.
 */
final class RetiredSegmentNumbers {
    /** Maximum number of tracked names, about 20 MB of heap. */
    static final int MAX_NAMES = 100_000;

    /** Sentinel for all evicted names. Not a valid stream or table name. */
    static final StreamName EVICTED = new StreamName("", "");

    /** The next segment number for each name, in deletion order. */
    private final Map<StreamName, Integer> next = new LinkedHashMap<>();

    private int nextForEvicted;

    /** Returns the first segment number for a new stream or table with the given name. */
    int next(StreamName name) {
        return next.getOrDefault(name, nextForEvicted);
    }

    void put(StreamName name, int nextNumber) {
        if (name.equals(EVICTED)) {
            nextForEvicted = nextNumber;
        } else {
            next.remove(name);
            next.put(name, nextNumber);
        }
    }

    /** Returns the oldest name if the limit is exceeded, otherwise null. */
    @Nullable
    StreamName evictionCandidate() {
        return next.size() > MAX_NAMES ? next.keySet().iterator().next() : null;
    }

    void evict(StreamName name) {
        Integer number = next.remove(name);
        if (number != null) {
            nextForEvicted = Math.max(nextForEvicted, number);
        }
    }

    /** Visits all entries in an order suitable for restoring them with {@link #put}. */
    void forEach(ObjIntConsumer<StreamName> consumer) {
        if (nextForEvicted > 0) {
            consumer.accept(EVICTED, nextForEvicted);
        }
        next.forEach(consumer::accept);
    }
}
