/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.security.AuditEvent;
import io.headrace.security.Quota;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/** What one owner uses of one listener. Thread-safe. */
public final class OwnerUsage {
    /** Counts the bytes of the current and the previous window. */
    static final class RecentBytes {
        private final LongAdder current = new LongAdder();
        private volatile long previous;

        long sum() {
            return previous + current.sum();
        }

        private long roll() {
            long bytes = current.sumThenReset();
            previous = bytes;
            return bytes;
        }
    }

    final BudgetOwner owner;
    final RateLimiter.Share in;
    final RateLimiter.Share out;
    final RecentBytes received = new RecentBytes();
    final RecentBytes sent = new RecentBytes();
    final RecentBytes scanned = new RecentBytes();

    /** Whether the manager visits this owner at the end of the window. */
    final AtomicBoolean isActive = new AtomicBoolean();

    private final AccountUsage account;
    private final QuotaManager manager;
    private long connections;

    OwnerUsage(BudgetOwner owner, AccountUsage account, QuotaManager manager) {
        this.owner = owner;
        this.account = account;
        this.manager = manager;
        this.in = account.in.new Share(owner);
        this.out = account.out.new Share(owner);
    }

    /** Returns an owner's name for logs and errors. */
    static String nameOf(BudgetOwner owner) {
        return AuditEvent.sanitize(owner.toString());
    }

    /** Returns whether the owner has an inbound or outbound rate limit. */
    public boolean isLimited() {
        return in.isLimited() || out.isLimited();
    }

    /**
     * Requests a permit for inbound data.
     *
     * @param bytes the bytes to charge when the permit is granted
     */
    public Permit acquireInbound(long bytes) {
        return acquireInbound(bytes, permit -> {});
    }

    Permit acquireInbound(long bytes, Consumer<Permit> onGranted) {
        return in.acquire(bytes, onGranted.andThen(permit -> count(received, bytes)));
    }

    /** Requests a permit for outbound data. */
    public Permit acquireOutbound() {
        return out.acquire(0, permit -> {});
    }

    /** Records bytes already received from the owner. */
    public void recordInbound(long bytes) {
        count(received, bytes);
        in.record(bytes);
    }

    /** Records bytes sent to the owner. */
    public void recordOutbound(long bytes) {
        count(sent, bytes);
        out.record(bytes);
    }

    void recordScanned(long bytes) {
        count(scanned, bytes);
        out.record(bytes);
    }

    private void count(RecentBytes counter, long bytes) {
        if (bytes > 0) {
            counter.current.add(bytes);
            manager.markActive(this);
        }
    }

    void setRates(Quota cap) {
        in.setCap(cap.in());
        out.setCap(cap.out());
    }

    /** Counts a connection and returns an empty string, or returns the reason for its rejection. */
    synchronized String tryConnect(Quota cap) {
        String limit = connections >= cap.connections()
                ? cap.connections() + ", set by its ticket"
                : account.tryConnect(!owner.subject().isEmpty(), connections);
        if (!limit.isEmpty()) {
            return "connection quota exceeded for " + nameOf(owner) + " (limit: " + limit + ")";
        }
        connections++;
        setRates(cap);
        return "";
    }

    /** Must be called once when an admitted connection is closed. */
    public void removeConnection() {
        synchronized (this) {
            connections--;
            account.disconnect(!owner.subject().isEmpty());
        }
        manager.onDisconnected(this);
    }

    synchronized long connections() {
        return connections;
    }

    /** Describes the rate limit for which the owner is waiting, or returns an empty string. */
    String describeDelay() {
        String inbound = in.describeDelay("inbound");
        return inbound.isEmpty() ? out.describeDelay("outbound") : inbound;
    }

    /** Starts a new window, and returns whether the last one had traffic. */
    boolean rollWindow() {
        return received.roll() + sent.roll() + scanned.roll() > 0;
    }

    boolean isSettled() {
        return in.isSettled() && out.isSettled();
    }
}
