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
        CORRUPT,
        /** The data is intact, but requires another version of Headrace. It must not be repaired or skipped. */
        UNSUPPORTED_FORMAT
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

    /** Reports an unknown type or version in data whose checksum has been verified. */
    public static LogException newerFormat(String problem) {
        return new LogException(Kind.UNSUPPORTED_FORMAT, problem + ": the data has a newer format; upgrade Headrace");
    }

    /** Reports data that predates the oldest supported version. The subject names the data or its location. */
    public static LogException olderFormat(String subject) {
        return new LogException(
                Kind.UNSUPPORTED_FORMAT,
                subject + " was first written by a version before 0.3.0, which is no longer supported;"
                        + " no data was modified. To migrate, keep serving it with its previous version, start this version on"
                        + " empty storage, and copy each scope with: headrace mirror --from OLD --to NEW SCOPE");
    }

    public Kind kind() {
        return kind;
    }
}
