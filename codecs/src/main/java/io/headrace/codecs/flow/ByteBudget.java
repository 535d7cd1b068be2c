/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import io.headrace.codecs.flow.OwnerShares.Request;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that this process holds on behalf of peers. All memory that grows with received or unsent data is
 * charged to a budget, in bytes. The package {@code io.headrace.verticles.net} lists the server's budgets.
 *
 * <p>Bytes are <i>in flight</i> from reservation until release. Callers must release each reservation exactly once, on
 * every code path. There are three ways to reserve:
 *
 * <ul>
 *   <li>{@link #reserve(long)}, for data that is already in memory. It always succeeds, even above the limit.
 *       <i>Backpressure</i> enforces the limit: callers stop reading from their peers while the budget {@link #isFull},
 *       and resume at the low-water mark. The limit is therefore exceeded by at most one read per caller.
 *   <li>{@link #reserve(long, Runnable)}, for work that can be delayed. Owners take turns, and each owner's
 *       requests are granted in FIFO order, so large ones are not starved.
 *   <li>{@link #tryReserve}, for work that can be rejected.
 * </ul>
 *
 * <p>Budgets form a tree: bytes in flight in a child also count against its parent. In a server, the levels are the
 * node, the account, the subject ({@link #shareOf}) and the connection ({@link #child}).
 *
 * <p>A share is a multiple of the capacity that remains <i>free</i>: one for a subject, and seven for an account with all its
 * subjects. One busy subject therefore gets half of the budget, <i>n</i> get 1/(<i>n</i> + 1) each, and a newcomer finds free
 * capacity even if they never release theirs. See Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory
 * Packet Switches" (1998).
 *
 * <p>Budgets do not manage connections. In a server, {@code UnsentBytesLimiter} disconnects peers that hold capacity for which
 * other peers are waiting.
 *
 * <p>Never waits for capacity on the calling thread. Thread-safe, except that a {@linkplain #confinedChild confined} child is restricted to one
 * thread.
 */
public final class ByteBudget {

    private final long limit;
    private final long lowWaterMark;
    private final @Nullable ByteBudget parent;
    private final boolean isConfined;
    private final AtomicLong inFlight;
    private final OwnerShares shares;

    /** Set if this is a share, whose other fields are those of the whole budget. */
    private final @Nullable BudgetOwner owner;

    /** Ensures that only one thread grants requests at a time. */
    private final AtomicBoolean isGranting;

    /** Creates a budget whose low-water mark equals the limit, so waiting requests are granted as soon as they fit. */
    public ByteBudget(long limit) {
        this(limit, limit);
    }

    /**
     * Creates a root budget.
     *
     * @param limit the high-water mark in bytes, at least 1
     * @param lowWaterMark the usage in bytes up to which waiting requests are granted, from 0 to {@code limit}
     */
    public ByteBudget(long limit, long lowWaterMark) {
        this(limit, lowWaterMark, null, false);
        LeakHooks.budgetCreated(inFlight::get);
    }

    private ByteBudget(long limit, long lowWaterMark, @Nullable ByteBudget parent, boolean isConfined) {
        if (limit < 1 || lowWaterMark < 0 || lowWaterMark > limit) {
            throw new IllegalArgumentException("limit must be positive and lowWaterMark between 0 and limit, got limit "
                    + limit + " and lowWaterMark " + lowWaterMark);
        }
        this.limit = limit;
        this.lowWaterMark = lowWaterMark;
        this.parent = parent;
        this.isConfined = isConfined;
        this.inFlight = new AtomicLong();
        this.shares = new OwnerShares(limit, lowWaterMark, inFlight);
        this.owner = null;
        this.isGranting = new AtomicBoolean();
    }

    private ByteBudget(ByteBudget whole, BudgetOwner owner) {
        this.limit = whole.limit;
        this.lowWaterMark = whole.lowWaterMark;
        this.parent = whole.parent;
        this.isConfined = whole.isConfined;
        this.inFlight = whole.inFlight;
        this.shares = whole.shares;
        this.owner = owner;
        this.isGranting = whole.isGranting;
    }

    /**
     * Returns an owner's share of this budget. Shares of equal owners are interchangeable, cheap to create and need not be
     * closed. Bytes must be released to the owner that has reserved them.
     */
    public ByteBudget shareOf(BudgetOwner shareOwner) {
        return new ByteBudget(this, shareOwner);
    }

    /** Returns the number of owners that hold or await bytes. */
    public int owners() {
        return shares.count();
    }

    /** Returns a snapshot of the bytes that each owner holds in the whole budget. */
    public Map<BudgetOwner, Long> usageByOwner() {
        return shares.usage();
    }

    /**
     * Returns whether requests are waiting for the bytes in flight. For a share, these are the requests of its owner and
     * of owners that hold less, so that a large owner cannot make a small one yield.
     */
    public boolean isContended() {
        return shares.hasWaiters() && (owner == null || shares.isWanted(owner));
    }

    /** Creates a child budget whose low-water mark is half of its limit. */
    public ByteBudget child(long childLimit) {
        return new ByteBudget(childLimit, childLimit / 2, this, false);
    }

    /**
     * Creates a {@link #child} that avoids atomic updates of its own counter. Only one thread may reserve and release;
     * any thread may read the usage.
     */
    public ByteBudget confinedChild(long childLimit) {
        return new ByteBudget(childLimit, childLimit / 2, this, true);
    }

    /** Returns the limit in bytes; for a share, that of the whole budget. */
    public long limit() {
        return limit;
    }

    /**
     * Returns the largest request that fits beside any one other subject: three eighths of the limit. A caller that counts
     * larger work as this size runs one such task per owner, and at most two in total.
     */
    public long maxRequest() {
        return Math.max(1, limit / 8 * 3);
    }

    /** Returns the number of bytes currently reserved. */
    public long inFlight() {
        return owner == null ? inFlight.get() : shares.held(owner);
    }

    /** Returns whether this budget or share has no capacity left. Ancestors are not checked. */
    public boolean isFull() {
        // No share can be full below half of the limit, which keeps the common case free of the monitor.
        return inFlight.get() >= limit / 2 && remaining() <= 0;
    }

    /** Returns whether usage is at or below the low-water mark, so that paused callers may resume. */
    public boolean isBelowLowWaterMark() {
        return owner == null ? inFlight.get() <= lowWaterMark : shares.isBelowLowWaterMark(owner);
    }

    /**
     * Returns the smallest remaining capacity of this budget and its ancestors, in bytes; negative if a limit is
     * exceeded.
     */
    public long available() {
        return parent == null ? remaining() : Math.min(remaining(), parent.available());
    }

    private long remaining() {
        return owner == null ? limit - inFlight.get() : shares.available(owner);
    }

    /** Reserves bytes that are already in memory, even if this exceeds the limit. */
    public void reserve(long bytes) {
        add(bytes);
        if (parent != null) {
            parent.reserve(bytes);
        }
    }

    /** Reserves bytes if they fit within this budget and all its ancestors. Returns true on success. */
    public boolean tryReserve(long bytes) {
        if (owner != null && !shares.tryAdd(owner, bytes)) {
            return false;
        }
        if ((owner != null || addToTotal(bytes) <= limit) && (parent == null || parent.tryReserve(bytes))) {
            return true;
        }
        releaseLocally(bytes);
        return false;
    }

    /**
     * Reserves bytes in the owner's turn, as soon as they fit below the low-water mark. A larger request is granted when
     * nothing else is in flight, since it would otherwise wait indefinitely. A request granted by a child then queues
     * in the parent.
     *
     * @param bytes the amount to reserve, or 0 to only wait for the low-water mark
     * @param granted called once when the bytes are reserved, either during this call or on any thread that frees
     *     capacity; must not throw
     */
    public void reserve(long bytes, Runnable granted) {
        Request request = new Request(bytes, granted);
        if (isGranting.compareAndSet(false, true)) {
            try {
                if (shares.admitOrEnqueue(owner, request)) {
                    onAdmitted(request);
                }
            } finally {
                isGranting.set(false);
            }
        } else {
            shares.enqueue(owner, request);
        }
        grant();
    }

    /** Cancels the waiting request with equal arguments. Returns false if there is no such request. */
    public boolean cancel(long bytes, Runnable granted) {
        if (shares.cancel(owner, new Request(bytes, granted))) {
            grant();
            return true;
        }
        if (parent != null && parent.cancel(bytes, granted)) {
            releaseLocally(bytes);
            return true;
        }
        return false;
    }

    public void release(long bytes) {
        releaseLocally(bytes);
        if (parent != null) {
            parent.release(bytes);
        }
    }

    /** Changes the size of a reservation by reserving or releasing the difference. */
    public void resize(long from, long to) {
        if (to > from) {
            reserve(to - from);
        } else if (to < from) {
            release(from - to);
        }
    }

    private void add(long bytes) {
        if (owner == null) {
            addToTotal(bytes);
        } else {
            shares.add(owner, bytes);
        }
    }

    private long addToTotal(long bytes) {
        if (!isConfined) {
            return inFlight.addAndGet(bytes);
        }
        long sum = inFlight.getPlain() + bytes;
        inFlight.setOpaque(sum);
        return sum;
    }

    private void releaseLocally(long bytes) {
        add(-bytes);
        grant();
    }

    /**
     * Grants waiting requests in order while they fit. A callback that releases its bytes immediately re-enters this
     * method; the nested call does nothing, because recursion could overflow the stack. The outer loop rechecks for
     * capacity freed just after the inner loop exited.
     */
    private void grant() {
        while (shares.hasWaiters() && shares.canAdmit() && isGranting.compareAndSet(false, true)) {
            try {
                for (Request next = shares.admitNext(); next != null; next = shares.admitNext()) {
                    onAdmitted(next);
                }
            } finally {
                isGranting.set(false);
            }
        }
    }

    private void onAdmitted(Request request) {
        if (parent == null) {
            request.granted().run();
        } else {
            parent.reserve(request.bytes(), request.granted());
        }
    }
}
