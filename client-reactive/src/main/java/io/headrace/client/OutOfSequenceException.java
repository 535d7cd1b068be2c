/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * Indicates that an event passed to a {@link NumberedWriter} does not have the expected sequence number. The event was
 * not written. Also reported by {@link NumberedWriter#last} while an interrupted batch must be resent.
 */
public final class OutOfSequenceException extends HeadraceException {
    private static final long serialVersionUID = 1L;

    private final long last;

    public OutOfSequenceException(String message, long last) {
        super(message, null);
        this.last = last;
    }

    /** Returns the last accepted sequence number. The next event must use this number plus one. */
    public long last() {
        return last;
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
