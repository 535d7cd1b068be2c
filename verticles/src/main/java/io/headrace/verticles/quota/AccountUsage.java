/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.security.Quota;

/** What an account and the subjects of its tickets together use of one listener. Thread-safe. */
final class AccountUsage {
    /** Subjects leave one in this many connections to the account, which must be able to issue and revoke tickets. */
    private static final int RESERVE_DIVISOR = 8;

    final RateLimiter in;
    final RateLimiter out;

    /** The number of tracked owners. Accessed only within the manager's atomic updates of this account. */
    int owners;

    private final String id;
    private final QuotaManager manager;
    private long connections;
    private long subjectConnections;

    private volatile Quota quota = Quota.UNLIMITED;
    private volatile long quotaRefillNanos;

    AccountUsage(String id, QuotaManager manager) {
        this.id = id;
        this.manager = manager;
        this.in = manager.newLimiter(() -> cachedQuota().in());
        this.out = manager.newLimiter(() -> cachedQuota().out());
    }

    /** Looks up the quota at most once per refill, because every transfer needs it. */
    private Quota cachedQuota() {
        return quotaRefillNanos == manager.lastRefillNanos() ? quota : loadQuota();
    }

    private Quota loadQuota() {
        Quota current = manager.quotaOf(id);
        quota = current;
        quotaRefillNanos = manager.lastRefillNanos();
        return current;
    }

    /**
     * Counts a connection if the quota allows it. As in a byte budget, a subject may hold as many as remain free.
     *
     * @param held the connections that the owner already has
     * @return the exceeded limit, or an empty string if the connection was counted
     */
    synchronized String tryConnect(boolean isSubject, long held) {
        long limit = loadQuota().connections();
        if (connections >= limit) {
            return Long.toString(limit);
        }
        if (isSubject) {
            long subjectLimit = limit == 1 ? 1 : limit - Math.max(1, limit / RESERVE_DIVISOR);
            if (subjectConnections >= subjectLimit) {
                return limit + ", of which tickets may use " + subjectLimit;
            }
            if (held > 0 && held + 1 >= limit - connections) {
                return limit + ", of which this subject has its share of " + held;
            }
            subjectConnections++;
        }
        connections++;
        return "";
    }

    synchronized void disconnect(boolean isSubject) {
        connections--;
        if (isSubject) {
            subjectConnections--;
        }
    }
}
