/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import java.util.Optional;
import java.util.UUID;

/**
 * A virtual attribute of a reader group's state segment, through which clients reach the session leases that the segment's
 * owner keeps in memory. A server without leases reports the attribute as absent, whereas it would close the connection at
 * an unknown command.
 *
 * <p>The ID consists of "HRSR" for a renewal or "HRSQ" for a query in ASCII, 32 bits of timeout, and 64 bits of session.
 *
 * @param isRenewal if true, reading the attribute renews the lease and returns the segment's length. Otherwise it returns
 *     the milliseconds until the lease expires, or 0 if it has.
 * @param timeoutMillis the session timeout, at least 1
 */
public record SessionAttribute(boolean isRenewal, int timeoutMillis, long session) {
    private static final long RENEWAL = 0x48525352;
    private static final long QUERY = 0x48525351;

    /** Parses an attribute ID. Returns empty for an ordinary attribute. */
    public static Optional<SessionAttribute> of(UUID id) {
        long type = id.getMostSignificantBits() >>> Integer.SIZE;
        int timeoutMillis = (int) id.getMostSignificantBits();
        return hasPrefix(id.getMostSignificantBits()) && timeoutMillis > 0
                ? Optional.of(new SessionAttribute(type == RENEWAL, timeoutMillis, id.getLeastSignificantBits()))
                : Optional.empty();
    }

    static boolean hasPrefix(long idHigh) {
        long type = idHigh >>> Integer.SIZE;
        return type == RENEWAL || type == QUERY;
    }

    /** Returns the attribute ID. */
    public UUID id() {
        return new UUID(((isRenewal ? RENEWAL : QUERY) << Integer.SIZE) + timeoutMillis, session);
    }
}
