/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** Indicates that the requested data has been truncated or deleted. */
public final class TruncatedException extends HeadraceException {
    private static final long serialVersionUID = 1L;

    private final long startOffset;

    public TruncatedException(String message, long startOffset) {
        super(message, null);
        this.startOffset = startOffset;
    }

    /** Returns the offset of the first retained byte in the segment, or -1 if no data remains. */
    public long startOffset() {
        return startOffset;
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
