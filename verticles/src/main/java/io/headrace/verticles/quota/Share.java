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
public final class Share {
    private static final long SECOND = 1_000_000;

    private final String principal;
    private final Supplier<Quota> present;
    private final ByteBudget in = new ByteBudget(SECOND);
    private final ByteBudget out = new ByteBudget(SECOND);
    private final AtomicLong connections = new AtomicLong();

    /** The quota used for byte accounting, as of the last {@link #refill}. */
    private volatile Quota quota;

    Share(String principal, Supplier<Quota> present) {
        this.principal = principal;
        this.present = present;
        this.quota = present.get();
    }

    /** Allows one connection to proceed. Permits are granted in order across all connections of the principal. */
    public static final class Permit {
        private final ByteBudget bucket;
        private final long micros;
        private final Runnable granted;
        private volatile boolean isGranted;

        private Permit(ByteBudget bucket, long micros, Runnable whenGranted) {
            this.bucket = bucket;
            this.micros = micros;
            this.granted = () -> {
                isGranted = true;
                whenGranted.run();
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
        Quota now = quota;
        return now.in() != Long.MAX_VALUE || now.out() != Long.MAX_VALUE;
    }

    /**
     * Requests a permit for inbound data.
     *
     * @param bytes the bytes to charge when the permit is granted; 0 if already charged
     * @param whenGranted called synchronously, or later on any thread
     */
    public Permit in(long bytes, Runnable whenGranted) {
        return await(new Permit(in, micros(bytes, quota.in()), whenGranted));
    }

    /** Requests a permit for outbound data. */
    public Permit out(Runnable whenGranted) {
        return await(new Permit(out, 0, whenGranted));
    }

    private static Permit await(Permit permit) {
        permit.bucket.reserve(permit.micros, permit.granted);
        return permit;
    }

    /** Records bytes already received from the principal. */
    public void countIn(long bytes) {
        in.reserve(micros(bytes, quota.in()));
    }

    /** Records bytes sent to the principal. */
    public void countOut(long bytes) {
        out.reserve(micros(bytes, quota.out()));
    }

    private static long micros(long bytes, long rate) {
        return bytes * SECOND / rate;
    }

    /** Counts a connection and returns whether it is within the quota. */
    boolean connected() {
        return connections.incrementAndGet() <= present.get().connections();
    }

    /** Must be called when a connection is closed or rejected. */
    public void disconnected() {
        connections.decrementAndGet();
    }

    /** Returns the error message for a rejected connection. */
    public String tooManyConnections() {
        return "connection quota exceeded for " + principal + " (limit: "
                + present.get().connections() + ")";
    }

    /** Refills both buckets. Must not be called concurrently. */
    void refill(long micros) {
        Quota now = present.get();
        boolean isSame = now.equals(quota);
        quota = now;
        // Reset the buckets after a quota change, because wait times were computed at the previous rate.
        release(in, isSame ? micros : Long.MAX_VALUE);
        release(out, isSame ? micros : Long.MAX_VALUE);
    }

    private static void release(ByteBudget bucket, long micros) {
        bucket.release(Math.min(micros, bucket.inFlight()));
    }

    boolean isIdle() {
        return connections.get() == 0 && in.inFlight() == 0 && out.inFlight() == 0;
    }
}
