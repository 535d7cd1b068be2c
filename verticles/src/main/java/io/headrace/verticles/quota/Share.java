/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.Quota;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * What one principal uses of a port. Thread-safe.
 *
 * <p>There is a token bucket for each direction: a budget of one second, in microseconds. Bytes take the time that they take at
 * the rate of the quota, and time gives it back. So the quota may change at any time, and whoever waits gets his turn in order.
 */
public final class Share {
    private static final long SECOND = 1_000_000;

    private final String principal;
    private final Supplier<Quota> present;
    private final ByteBudget in = new ByteBudget(SECOND);
    private final ByteBudget out = new ByteBudget(SECOND);
    private final AtomicLong connections = new AtomicLong();

    /** By which bytes are counted: as it was at the last {@link #refill}. */
    private volatile Quota quota;

    Share(String principal, Supplier<Quota> present) {
        this.principal = principal;
        this.present = present;
        this.quota = present.get();
    }

    /** Lets one connection go on. Permits are granted in order, among all connections of the principal. */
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

        /** Lets others go first; to be called if it is not needed any more. */
        public void cancel() {
            bucket.cancel(micros, granted);
        }
    }

    /** Whether there is a limit to what the principal sends or reads. */
    public boolean isLimited() {
        Quota now = quota;
        return now.in() != Long.MAX_VALUE || now.out() != Long.MAX_VALUE;
    }

    /**
     * Waits until the principal may send more.
     *
     * @param bytes that are counted then; 0 if they have been
     * @param whenGranted called in this call, or later on any thread
     */
    public Permit in(long bytes, Runnable whenGranted) {
        return await(new Permit(in, micros(bytes, quota.in()), whenGranted));
    }

    /** Waits until the principal may be sent more. */
    public Permit out(Runnable whenGranted) {
        return await(new Permit(out, 0, whenGranted));
    }

    private static Permit await(Permit permit) {
        permit.bucket.reserve(permit.micros, permit.granted);
        return permit;
    }

    /** Counts bytes that the principal has sent already. */
    public void countIn(long bytes) {
        in.reserve(micros(bytes, quota.in()));
    }

    /** Counts bytes that the principal is sent. */
    public void countOut(long bytes) {
        out.reserve(micros(bytes, quota.out()));
    }

    private static long micros(long bytes, long rate) {
        return bytes * SECOND / rate;
    }

    /** Counts a connection, and returns whether the principal may have it. */
    boolean connected() {
        return connections.incrementAndGet() <= present.get().connections();
    }

    /** To be called when a connection has ended, or was refused. */
    public void disconnected() {
        connections.decrementAndGet();
    }

    /** What somebody hears whose connection is refused. */
    public String tooManyConnections() {
        return "the quota of " + principal + " allows " + present.get().connections() + " connections at a time";
    }

    /** Gives time back. By one thread at a time. */
    void refill(long micros) {
        Quota now = present.get();
        boolean isSame = now.equals(quota);
        quota = now;
        // Who waits at another rate waits for too long, or not long enough.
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
