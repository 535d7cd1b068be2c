/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import java.util.HashMap;
import java.util.Map;

/**
 * The volatile leases of reader group sessions. A new owner knows none of them, so it treats every session as renewed
 * at its start.
 *
 * <p>Time advances only with the partition's ticks, and by a limited step. A pause of the server or a jump of its clock
 * therefore expires no session.
 */
final class SessionLeaseTable {
    /** About 100 bytes each. Further members append their heartbeats instead. */
    static final int MAX_LEASES = 8_192;

    /** Longer leases could keep the table full, and their heartbeats are rare anyway. */
    private static final int MAX_TIMEOUT_MILLIS = 600_000;

    private static final long MAX_STEP_MILLIS = 200;
    private static final long SWEEP_INTERVAL_MILLIS = 10_000;

    private record Key(long segment, long session, int timeoutMillis) {}

    private final Map<Key, Long> expiries = new HashMap<>();
    private long uptimeMillis;
    private long lastTickMillis = Long.MAX_VALUE;
    private long nextSweepMillis;

    /** Returns false if the table does not accept the lease. */
    boolean renew(long segment, long session, int timeoutMillis) {
        Key key = new Key(segment, session, timeoutMillis);
        if (timeoutMillis > MAX_TIMEOUT_MILLIS || (expiries.size() >= MAX_LEASES && !expiries.containsKey(key))) {
            return false;
        }
        expiries.put(key, uptimeMillis + timeoutMillis);
        return true;
    }

    long remainingMillis(long segment, long session, int timeoutMillis) {
        return Math.max(
                0,
                expiries.getOrDefault(new Key(segment, session, timeoutMillis), (long) timeoutMillis) - uptimeMillis);
    }

    /** An expiry is confirmed first, because the member may be renewing its lease with a newer owner. */
    void query(
            Segment segment,
            SegmentCommand.GetSessionLease query,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        long remaining = remainingMillis(segment.id, query.session(), query.timeoutMillis());
        if (remaining == 0) {
            turn.replyConfirmed(replyTo, new SegmentReply.Attribute(remaining));
        } else {
            turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.Attribute(remaining));
        }
    }

    SegmentReply execute(Segment segment, SegmentCommand.RenewSession renewal) {
        return new SegmentReply.Attribute(
                renew(segment.id, renewal.session(), renewal.timeoutMillis())
                        ? segment.length
                        : SegmentCommand.NO_VALUE);
    }

    void tick(long nowMillis) {
        uptimeMillis += Math.max(0, Math.min(MAX_STEP_MILLIS, nowMillis - lastTickMillis));
        lastTickMillis = nowMillis;
        if (uptimeMillis >= nextSweepMillis) {
            nextSweepMillis = uptimeMillis + SWEEP_INTERVAL_MILLIS;
            expiries.values().removeIf(expiry -> expiry <= uptimeMillis);
        }
    }
}
