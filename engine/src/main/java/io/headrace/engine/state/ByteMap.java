/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map of byte arrays. Keys are compared lexicographically as unsigned bytes, so a prefix sorts first. Arrays
 * passed in or returned are owned by the map and must not be modified.
 */
public interface ByteMap {

    /**
     * Returns the value for a key, or null if the key is absent.
     *
     * @throws NotInMemory if the row must be loaded first; this applies to all read methods
     */
    byte @Nullable [] get(byte[] key);

    /** Returns at least the first {@code length} bytes of a value, for callers that need only a prefix. */
    byte @Nullable [] head(byte[] key, int length);

    /**
     * Checks that {@link #head} can be served from memory for all given keys and the given length.
     *
     * @throws NotInMemory listing all missing rows, so that they can be loaded together
     */
    void requireLoaded(Collection<byte[]> keys, int length);

    /** Sets the value for a key, replacing any existing value. */
    void put(byte[] key, byte[] value);

    /** Removes a key, if present. */
    void remove(byte[] key);

    /**
     * Scans in ascending key order, starting at {@code from} (inclusive). The map must not be modified during the scan.
     * Each step may throw {@link NotInMemory}.
     */
    default ByteScan scan(byte[] from) {
        return scan(from, Integer.MAX_VALUE);
    }

    /**
     * Like {@link #scan(byte[])}, for callers that can resume in another turn.
     *
     * @param maxRemoved the number of skipped tombstones at which the scan throws {@link ScanLimitReached}
     */
    ByteScan scan(byte[] from, int maxRemoved);
}
