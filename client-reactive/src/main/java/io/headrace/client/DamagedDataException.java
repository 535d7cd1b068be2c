/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * Stored data is corrupt or missing. A reader of events has emitted all events of the segment before the damage, and its position
 * has not moved past it. Reading succeeds again after an operator has restored the data or skipped the range.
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

    /** Qualified name of the segment, which begins with {@code scope/stream}. */
    public String segment() {
        return segment;
    }

    /** Offset of the first damaged byte. */
    public long fromOffset() {
        return fromOffset;
    }

    /** Offset after the last damaged byte. */
    public long toOffset() {
        return toOffset;
    }

    /**
     * The offset at which to continue if an operator has skipped the range; otherwise -1. Readers of events continue there
     * automatically. Readers of bytes and revisions fail, because a gap changes the meaning of the data after it.
     */
    public long resumeOffset() {
        return resumeOffset;
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
