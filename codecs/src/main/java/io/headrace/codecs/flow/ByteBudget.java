/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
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
 *   <li>{@link #reserve(long, Runnable)}, for work that can be delayed. Requests are granted in FIFO order, so large
 *       ones are not starved.
 *   <li>{@link #tryReserve}, for work that can be rejected.
 * </ul>
 *
 * <p>Budgets form a tree: bytes in flight in a child also count against its parent. Connection budgets are children of
 * a node or listener budget.
 *
 * <p>Budgets do not manage connections. In a server, {@code UnsentBytesLimiter} disconnects peers that hold capacity for which
 * other peers are waiting.
 *
 * <p>Non-blocking and thread-safe, except that a {@linkplain #confinedChild confined} child is restricted to one
 * thread.
 */
public final class ByteBudget {
    private record Waiter(long bytes, Runnable granted) {}

    private final long limit;
    private final long lowWaterMark;
    private final @Nullable ByteBudget parent;
    private final boolean isConfined;
    private final AtomicLong inFlight = new AtomicLong();
    private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();

    /** Ensures that only one thread grants requests at a time. */
    private final AtomicBoolean isGranting = new AtomicBoolean();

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

    public long limit() {
        return limit;
    }

    /** Returns the number of bytes currently reserved. */
    public long inFlight() {
        return inFlight.get();
    }

    /** Returns whether this budget has reached its limit. Ancestors are not checked. */
    public boolean isFull() {
        return inFlight.get() >= limit;
    }

    /** Returns whether usage is at or below the low-water mark, so that paused callers may resume. */
    public boolean isBelowLowWaterMark() {
        return inFlight.get() <= lowWaterMark;
    }

    /**
     * Returns the smallest remaining capacity of this budget and its ancestors, in bytes; negative if a limit is
     * exceeded.
     */
    public long available() {
        long remaining = limit - inFlight.get();
        return parent == null ? remaining : Math.min(remaining, parent.available());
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
        if (add(bytes) <= limit && (parent == null || parent.tryReserve(bytes))) {
            return true;
        }
        releaseLocally(bytes);
        return false;
    }

    /**
     * Reserves bytes in FIFO order, as soon as they fit below the low-water mark. A larger request is granted when
     * nothing else is in flight, since it would otherwise wait indefinitely. A request granted by a child then queues
     * in the parent.
     *
     * @param bytes the amount to reserve, or 0 to only wait for the low-water mark
     * @param granted called once when the bytes are reserved, either during this call or on any thread that frees
     *     capacity; must not throw
     */
    public void reserve(long bytes, Runnable granted) {
        waiters.add(new Waiter(bytes, granted));
        grant();
    }

    /** Cancels the waiting request with equal arguments. Returns false if there is no such request. */
    public boolean cancel(long bytes, Runnable granted) {
        if (waiters.remove(new Waiter(bytes, granted))) {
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

    private long add(long bytes) {
        if (!isConfined) {
            return inFlight.addAndGet(bytes);
        }
        long sum = inFlight.getPlain() + bytes;
        inFlight.setOpaque(sum);
        return sum;
    }

    private void releaseLocally(long bytes) {
        if (add(-bytes) <= lowWaterMark && !waiters.isEmpty()) {
            grant();
        }
    }

    /**
     * Grants waiting requests in order while they fit. A callback that releases its bytes immediately re-enters this
     * method; the nested call does nothing, because recursion could overflow the stack. The outer loop rechecks for
     * capacity freed just after the inner loop exited.
     */
    private void grant() {
        while (fits(waiters.peek()) && isGranting.compareAndSet(false, true)) {
            try {
                for (Waiter next = waiters.peek(); next != null && fits(next); next = waiters.peek()) {
                    if (waiters.remove(next)) {
                        admit(next);
                    }
                }
            } finally {
                isGranting.set(false);
            }
        }
    }

    private boolean fits(@Nullable Waiter next) {
        long used = inFlight.get();
        return next != null && (used == 0 || used + next.bytes <= lowWaterMark);
    }

    private void admit(Waiter next) {
        add(next.bytes);
        if (parent == null) {
            next.granted.run();
        } else {
            parent.reserve(next.bytes, next.granted);
        }
    }
}
