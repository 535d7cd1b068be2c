/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

/**
 * Thrown when a scan has skipped the maximum number of tombstones for one turn. The caller resumes after {@link #key}
 * in another turn. Used for control flow, so it has no stack trace.
 */
public final class ScanLimitReached extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final byte[] key;

    ScanLimitReached(byte[] key) {
        super("scan reached its tombstone limit", null, false, false);
        this.key = key;
    }

    /** Returns the last skipped key. The array must not be modified. */
    public byte[] key() {
        return key;
    }
}
