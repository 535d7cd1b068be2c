/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.Quota;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Tracks the quota usage of one principal on one listener. Thread-safe.
 *
 * <p>Each direction has a token bucket that holds one second, measured in microseconds. A transfer consumes the time
 * that it would take at the quota rate, and elapsed time refills the bucket. The quota can therefore change at any
 * time, and waiters are served in order.
 */
public final class PrincipalUsage {
    private static final long MICROS_PER_SECOND = 1_000_000;

    private final String principal;
    private final Supplier<Quota> quotaSupplier;
    private final ByteBudget in = new ByteBudget(MICROS_PER_SECOND);
    private final ByteBudget out = new ByteBudget(MICROS_PER_SECOND);
    private final AtomicLong connections = new AtomicLong();

    /** The quota used for byte accounting, as of the last {@link #refill}. */
    private volatile Quota quota;

    PrincipalUsage(String principal, Supplier<Quota> quotaSupplier) {
        this.principal = principal;
        this.quotaSupplier = quotaSupplier;
        this.quota = quotaSupplier.get();
    }

    /** Allows one connection to proceed. Permits are granted in order across all connections of the principal. */
    public static final class Permit {
        private final ByteBudget bucket;
        private final long micros;
        private final Runnable granted;
        private volatile boolean isGranted;

        private Permit(ByteBudget bucket, long micros, Runnable onGranted) {
            this.bucket = bucket;
            this.micros = micros;
            this.granted = () -> {
                isGranted = true;
                onGranted.run();
            };
        }

        public boolean isGranted() {
            return isGranted;
        }

        /** Removes this permit from the wait queue. Must be called if the permit is no longer needed. */
        public void cancel() {
            bucket.cancel(micros, granted);
        }
    }

    /** Returns whether the principal has an inbound or outbound rate limit. */
    public boolean isLimited() {
        Quota current = quota;
        return current.in() != Long.MAX_VALUE || current.out() != Long.MAX_VALUE;
    }

    /**
     * Requests a permit for inbound data.
     *
     * @param bytes the bytes to charge when the permit is granted; 0 if already charged
     * @param onGranted called synchronously, or later on any thread
     */
    public Permit acquireInbound(long bytes, Runnable onGranted) {
        return enqueue(new Permit(in, transferMicros(bytes, quota.in()), onGranted));
    }

    /** Requests a permit for outbound data. */
    public Permit acquireOutbound(Runnable onGranted) {
        return enqueue(new Permit(out, 0, onGranted));
    }

    private static Permit enqueue(Permit permit) {
        permit.bucket.reserve(permit.micros, permit.granted);
        return permit;
    }

    /** Records bytes already received from the principal. */
    public void recordInbound(long bytes) {
        in.reserve(transferMicros(bytes, quota.in()));
    }

    /** Records bytes sent to the principal. */
    public void recordOutbound(long bytes) {
        out.reserve(transferMicros(bytes, quota.out()));
    }

    private static long transferMicros(long bytes, long rate) {
        return bytes * MICROS_PER_SECOND / rate;
    }

    /** Counts a connection and returns whether it is within the quota. */
    boolean addConnection() {
        return connections.incrementAndGet() <= quotaSupplier.get().connections();
    }

    /** Must be called when a connection is closed or rejected. */
    public void removeConnection() {
        connections.decrementAndGet();
    }

    /** Returns the error message for a rejected connection. */
    public String connectionLimitMessage() {
        return "connection quota exceeded for " + principal + " (limit: "
                + quotaSupplier.get().connections() + ")";
    }

    /** Refills both buckets. Must not be called concurrently. */
    void refill(long micros) {
        Quota current = quotaSupplier.get();
        boolean unchanged = current.equals(quota);
        quota = current;
        // Reset the buckets after a quota change, because wait times were computed at the previous rate.
        release(in, unchanged ? micros : Long.MAX_VALUE);
        release(out, unchanged ? micros : Long.MAX_VALUE);
    }

    private static void release(ByteBudget bucket, long micros) {
        bucket.release(Math.min(micros, bucket.inFlight()));
    }

    boolean isIdle() {
        return connections.get() == 0 && in.inFlight() == 0 && out.inFlight() == 0;
    }
}
