/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * Indicates that stored data is corrupt or missing. An event reader emits all of the segment's events before the
 * damaged range and does not advance past it. Reads succeed again once an operator has restored the data or skipped the
 * range.
 */
public final class DamagedDataException extends HeadraceException {
    private static final long serialVersionUID = 1L;

    private final String segment;
    private final long fromOffset;
    private final long toOffset;
    private final long resumeOffset;

    public DamagedDataException(String message, String segment, long fromOffset, long toOffset, long resumeOffset) {
        super(message, null);
        this.segment = segment;
        this.fromOffset = fromOffset;
        this.toOffset = toOffset;
        this.resumeOffset = resumeOffset;
    }

    /** Returns the qualified segment name, which starts with {@code scope/stream}. */
    public String segment() {
        return segment;
    }

    /** Returns the start offset of the damaged range, inclusive. */
    public long fromOffset() {
        return fromOffset;
    }

    /** Returns the end offset of the damaged range, exclusive. */
    public long toOffset() {
        return toOffset;
    }

    /**
     * Returns the offset to resume from if an operator has skipped the range, or -1 otherwise. Event readers resume
     * automatically. Byte stream and revisioned stream readers fail, because a gap changes the meaning of subsequent
     * data.
     */
    public long resumeOffset() {
        return resumeOffset;
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
