/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

/**
 * Signals that a log or checkpoint operation failed. After any append failure, the partition is discarded and recovered
 * from the log. {@link Kind#FENCED} means that another owner has taken over, so this process must not retry
 * automatically.
 */
public final class LogException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public enum Kind {
        /** A newer epoch owns the log. */
        FENCED,
        /** Storage was unreachable or timed out. The outcome is unknown. */
        UNAVAILABLE,
        /** The local disk has failed or is full. An owner on another node may succeed. */
        LOCAL,
        /** The data read differs from the data written. Corrupt data must never be treated as absent. */
        CORRUPT
    }

    private final Kind kind;

    public LogException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public LogException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
