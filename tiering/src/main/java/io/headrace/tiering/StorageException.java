/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import org.jspecify.annotations.Nullable;

/** Signals a failed storage operation. The message describes the problem and the remedy. */
public final class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public enum Kind {
        /** The storage confirmed that the chunk does not exist. */
        NOT_FOUND,
        /** The chunk already exists and was not created by this operation. */
        ALREADY_EXISTS,
        /** A write does not start at the end of the chunk, or a read extends past the end. */
        INVALID_OFFSET,
        /**
         * The storage was unreachable or timed out. The outcome is unknown: the change may have been applied, or may
         * still be. Must not be treated as a missing chunk.
         */
        UNAVAILABLE,
        /** The storage is out of space or a quota is exhausted. The data may have been partially written. */
        FULL,
        /**
         * The data or length returned by the storage differs from the data written. Must not be treated as a missing
         * chunk.
         */
        CORRUPT,
        /** The storage rejected the operation in its current state, but may accept it later. Nothing was changed. */
        REFUSED,
        /** The request is invalid because of a caller or configuration error. Nothing was changed. */
        BAD_REQUEST
    }

    private final Kind kind;
    private final long corruptRangeStart;
    private final long corruptRangeEnd;

    public StorageException(Kind kind, String message) {
        this(kind, message, null);
    }

    public StorageException(Kind kind, String message, @Nullable Throwable cause) {
        this(kind, message, cause, -1, -1);
    }

    private StorageException(
            Kind kind, String message, @Nullable Throwable cause, long corruptRangeStart, long corruptRangeEnd) {
        // Omit the stack trace: it would only show the worker loop, and failures can occur at a high rate.
        super(message, cause, false, false);
        this.kind = kind;
        this.corruptRangeStart = corruptRangeStart;
        this.corruptRangeEnd = corruptRangeEnd;
    }

    public Kind kind() {
        return kind;
    }

    /** Creates a CORRUPT failure for a known range of chunk data. */
    public static StorageException corruptRange(String message, long from, long to) {
        return new StorageException(Kind.CORRUPT, message, null, from, to);
    }

    /**
     * Returns whether a failed read of previously written data indicates corrupt or missing bytes rather than a
     * temporary outage.
     */
    public boolean isDamage() {
        return kind == Kind.CORRUPT || kind == Kind.NOT_FOUND || kind == Kind.INVALID_OFFSET;
    }

    /** Returns the start offset of the corrupt range in the chunk, or -1 if unknown. */
    public long corruptRangeStart() {
        return corruptRangeStart;
    }

    /**
     * Returns the exclusive end offset of the corrupt range, {@link Long#MAX_VALUE} if it extends to the end of the
     * chunk, or -1 if unknown.
     */
    public long corruptRangeEnd() {
        return corruptRangeEnd;
    }
}
