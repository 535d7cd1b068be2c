/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.codecs.flow.BudgetOwner;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Divides one byte rate of an account among its owners. The size of a transfer is often known only afterwards, so it becomes a
 * debt, which delays the owner's next transfer. A token bucket that holds one second repays all debts in equal parts.
 *
 * <p>Thread-safe. No callback runs while the monitor is held.
 */
final class RateLimiter {
    static final long UNLIMITED = Long.MAX_VALUE;

    private static final double NANOS_PER_SECOND = 1e9;

    /** The debt that causes no delay, so that small requests need not wait for the next refill. */
    private static final double GRACE_SECONDS = 0.05;

    /**
     * The total debt at which all subjects wait. Without it, an issuer could use a new subject for every request. Each owner
     * counts with at most one second, so that a few large ones cannot stop the others.
     */
    private static final int MAX_OVERDRAFT_SECONDS = 8;

    private final LongSupplier rateSupplier;
    private final LongSupplier nanoClock;
    private final Set<RateLimiter> busyLimiters;
    private final Queue<Share> debtors = new ArrayDeque<>(0);
    private final Set<Share> waiters = new LinkedHashSet<>();

    private long rate;
    private double tokens;
    private long overdraft;
    private long updatedNanos;

    /**
     * @param rateSupplier returns the current rate in bytes per second
     * @param busyLimiters contains this limiter for as long as it needs calls to {@link #refill}
     */
    RateLimiter(LongSupplier rateSupplier, LongSupplier nanoClock, Set<RateLimiter> busyLimiters) {
        this.rateSupplier = rateSupplier;
        this.nanoClock = nanoClock;
        this.busyLimiters = busyLimiters;
        this.updatedNanos = nanoClock.getAsLong();
    }

    /** The part of one owner. */
    final class Share {
        private final BudgetOwner owner;
        private final Queue<Permit> permits = new ArrayDeque<>(0);
        private long debt;

        /** The owner's own limit in bytes per second. */
        private volatile long cap = UNLIMITED;

        /** The time that past transfers still take at the owner's own limit, as of {@link #capUpdatedNanos}. */
        private double capBacklogSeconds;

        private long capUpdatedNanos = nanoClock.getAsLong();

        Share(BudgetOwner owner) {
            this.owner = owner;
        }

        void setCap(long bytesPerSecond) {
            cap = bytesPerSecond;
        }

        boolean isLimited() {
            return cap != UNLIMITED || rateSupplier.getAsLong() != UNLIMITED;
        }

        void record(long bytes) {
            if (isLimited()) {
                synchronized (RateLimiter.this) {
                    update();
                    charge(bytes);
                }
            }
        }

        /** Returns a permit that charges the bytes when it is granted, during this call or later on any thread. */
        Permit acquire(long bytes, Consumer<Permit> onGranted) {
            Permit permit = new Permit(this, bytes, onGranted);
            synchronized (RateLimiter.this) {
                update();
                if (!permits.isEmpty() || mustWait()) {
                    permits.add(permit);
                    waiters.add(this);
                    busyLimiters.add(RateLimiter.this);
                    return permit;
                }
                charge(bytes);
            }
            permit.grant();
            return permit;
        }

        void cancel(Permit permit) {
            synchronized (RateLimiter.this) {
                if (permits.remove(permit) && permits.isEmpty()) {
                    waiters.remove(this);
                }
            }
        }

        /** Returns whether past transfers no longer affect the owner. */
        boolean isSettled() {
            synchronized (RateLimiter.this) {
                update();
                return debt == 0 && capBacklog() == 0 && permits.isEmpty();
            }
        }

        /** Describes the limit that currently delays the owner, or returns an empty string. */
        String describeDelay(String direction) {
            synchronized (RateLimiter.this) {
                return permits.isEmpty()
                        ? ""
                        : direction + " quota exceeded for " + OwnerUsage.nameOf(owner) + " (limit: "
                                + (exceedsCap() ? cap + " B/s, set by its ticket)" : rate + " B/s)");
            }
        }

        private double capBacklog() {
            return Math.max(0, capBacklogSeconds - (updatedNanos - capUpdatedNanos) / NANOS_PER_SECOND);
        }

        private boolean exceedsCap() {
            return cap != UNLIMITED && capBacklog() > 1;
        }

        private boolean mustWait() {
            return debt > rate * GRACE_SECONDS
                    || exceedsCap()
                    || (!owner.subject().isEmpty() && overdraft / MAX_OVERDRAFT_SECONDS >= rate);
        }

        private void charge(long bytes) {
            if (cap != UNLIMITED) {
                capBacklogSeconds = capBacklog() + (double) bytes / cap;
                capUpdatedNanos = updatedNanos;
            }
            long paid = debtors.isEmpty() ? Math.min(bytes, (long) tokens) : 0;
            tokens -= (double) paid;
            if (paid < bytes) {
                if (debt == 0) {
                    debtors.add(this);
                    busyLimiters.add(RateLimiter.this);
                }
                setDebt(debt + bytes - paid);
            }
        }

        private void setDebt(long bytes) {
            overdraft += Math.min(bytes, rate) - Math.min(debt, rate);
            debt = bytes;
        }
    }

    /** Adds the tokens for the elapsed time. A change of the rate cancels all debts. */
    private void update() {
        long now = nanoClock.getAsLong();
        long current = rateSupplier.getAsLong();
        if (current == rate) {
            tokens = Math.min((double) rate, tokens + (now - updatedNanos) / NANOS_PER_SECOND * rate);
        } else {
            debtors.forEach(share -> share.setDebt(0));
            debtors.clear();
            rate = current;
            tokens = (double) current;
        }
        updatedNanos = now;
    }

    /** Repays debts and grants the permits that are due. */
    void refill() {
        List<Permit> due = new ArrayList<>();
        synchronized (this) {
            update();
            repayDebts();
            for (Iterator<Share> waiting = waiters.iterator(); waiting.hasNext(); ) {
                Share share = waiting.next();
                while (!share.permits.isEmpty() && !share.mustWait()) {
                    Permit permit = share.permits.remove();
                    share.charge(permit.bytes);
                    due.add(permit);
                }
                if (share.permits.isEmpty()) {
                    waiting.remove();
                }
            }
            if (debtors.isEmpty() && waiters.isEmpty()) {
                busyLimiters.remove(this);
            }
        }
        due.forEach(Permit::grant);
    }

    private void repayDebts() {
        while (tokens >= 1 && !debtors.isEmpty()) {
            long part = Math.max(1, (long) tokens / debtors.size());
            for (int turns = debtors.size(); turns > 0 && tokens >= 1; turns--) {
                Share share = debtors.remove();
                long paid = Math.min(part, share.debt);
                tokens -= (double) paid;
                share.setDebt(share.debt - paid);
                if (share.debt > 0) {
                    debtors.add(share);
                }
            }
        }
    }

    synchronized List<BudgetOwner> waitingOwners() {
        return waiters.stream().map(share -> share.owner).toList();
    }
}
