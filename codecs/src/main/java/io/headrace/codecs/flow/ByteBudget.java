/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A limit on what peers can make this process hold. Everything that grows with what they send or do not take is counted
 * in a budget, in bytes. The package {@code io.headrace.verticles.net} lists all budgets of a server.
 *
 * <p>Bytes are <i>in flight</i> from the time when they are reserved until they are released. Whoever reserves bytes
 * releases as many, once, on every path. There are three ways to reserve:
 *
 * <ul>
 *   <li>{@link #reserve(long)}, for what is here already. It always succeeds, beyond the limit, too. <i>Back-pressure</i>
 *       makes the limit hold: whoever reads from a peer stops while the budget {@link #isFull}, and goes on at the
 *       low-water mark. So the limit is exceeded by no more than each of them reads at a time.
 *   <li>{@link #reserve(long, Runnable)}, for what can wait where it is. It is granted in the order of requests, so that
 *       large ones are not starved.
 *   <li>{@link #tryReserve}, for what can be refused.
 * </ul>
 *
 * <p>Budgets form a tree: what is in flight in a child is also in flight in its parent. A budget of a node or of a
 * port has those of its connections as children.
 *
 * <p>Budgets know nothing of connections. In a server, {@code UnsentBytes} closes those of peers that hold what others wait for.
 *
 * <p>Thread-safe, except for a {@linkplain #confinedChild confined} child. Nothing blocks.
 */
public final class ByteBudget {
    private record Waiter(long bytes, Runnable granted) {}

    private final long limit;
    private final long lowWaterMark;
    private final @Nullable ByteBudget parent;
    private final boolean isConfined;
    private final AtomicLong inFlight = new AtomicLong();
    private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();

    /** Whether some thread is granting requests: the others leave it to that one. */
    private final AtomicBoolean isGranting = new AtomicBoolean();

    /** Creates a budget whose low-water mark is the limit: who waits is served as soon as there is room. */
    public ByteBudget(long limit) {
        this(limit, limit);
    }

    /**
     * Creates a budget that is part of no other.
     *
     * @param limit in bytes, at least 1; the high-water mark
     * @param lowWaterMark in bytes, 0 to {@code limit}; requests that wait are granted up to here
     */
    public ByteBudget(long limit, long lowWaterMark) {
        this(limit, lowWaterMark, null, false);
    }

    private ByteBudget(long limit, long lowWaterMark, @Nullable ByteBudget parent, boolean isConfined) {
        if (limit < 1 || lowWaterMark < 0 || lowWaterMark > limit) {
            throw new IllegalArgumentException("no budget has the marks " + lowWaterMark + " and " + limit);
        }
        this.limit = limit;
        this.lowWaterMark = lowWaterMark;
        this.parent = parent;
        this.isConfined = isConfined;
    }

    /** Creates a part of this budget, with a limit of its own and half of that as its low-water mark. */
    public ByteBudget child(long childLimit) {
        return new ByteBudget(childLimit, childLimit / 2, this, false);
    }

    /**
     * As {@link #child}, but only one thread reserves and releases; others may look. Counting in the child then costs no
     * atomic operation.
     */
    public ByteBudget confinedChild(long childLimit) {
        return new ByteBudget(childLimit, childLimit / 2, this, true);
    }

    public long limit() {
        return limit;
    }

    /** Bytes reserved and not released. */
    public long inFlight() {
        return inFlight.get();
    }

    /** Whether the limit is reached here; a parent may be full all the same. */
    public boolean isFull() {
        return inFlight.get() >= limit;
    }

    /** Whether no more is in flight here than the low-water mark, so that whoever has stopped at the limit may go on. */
    public boolean isBelowLowWaterMark() {
        return inFlight.get() <= lowWaterMark;
    }

    /** Bytes left here and in all parents; negative if a limit is exceeded. */
    public long available() {
        long here = limit - inFlight.get();
        return parent == null ? here : Math.min(here, parent.available());
    }

    /** Reserves bytes that are here already, even beyond the limit. */
    public void reserve(long bytes) {
        add(bytes);
        if (parent != null) {
            parent.reserve(bytes);
        }
    }

    /** Reserves bytes if they fit within the limits here and in all parents, and returns whether they did. */
    public boolean tryReserve(long bytes) {
        if (add(bytes) <= limit && (parent == null || parent.tryReserve(bytes))) {
            return true;
        }
        releaseHere(bytes);
        return false;
    }

    /**
     * Reserves bytes as soon as they fit below the low-water mark, after all who have asked before. A request for more than
     * that is granted when nothing else is in flight, or it would wait for ever. With a parent, a request that has been
     * granted here goes on to wait there.
     *
     * @param bytes may be 0, just to wait for the low-water mark
     * @param granted called once, when the bytes are reserved: in this call, or in that of whoever makes room, on any
     *     thread; must not throw
     */
    public void reserve(long bytes, Runnable granted) {
        waiters.add(new Waiter(bytes, granted));
        grant();
    }

    /** Withdraws a request that was made with equal arguments. Returns false if none is waiting. */
    public boolean cancel(long bytes, Runnable granted) {
        if (waiters.remove(new Waiter(bytes, granted))) {
            grant();
            return true;
        }
        if (parent != null && parent.cancel(bytes, granted)) {
            releaseHere(bytes);
            return true;
        }
        return false;
    }

    public void release(long bytes) {
        releaseHere(bytes);
        if (parent != null) {
            parent.release(bytes);
        }
    }

    /** Reserves or releases the difference when something that is in flight has changed its size. */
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

    private void releaseHere(long bytes) {
        if (add(-bytes) <= lowWaterMark && !waiters.isEmpty()) {
            grant();
        }
    }

    /**
     * Grants what fits, one request after the other. One that releases its bytes at once ends up here again, and leaves
     * what follows to the loop: recursion could overflow the stack. The outer loop looks again for room that was made
     * when the inner one had just ended.
     */
    private void grant() {
        while (fits(waiters.peek()) && isGranting.compareAndSet(false, true)) {
            try {
                for (Waiter next = waiters.peek(); next != null && fits(next); next = waiters.peek()) {
                    if (waiters.remove(next)) {
                        pass(next);
                    }
                }
            } finally {
                isGranting.set(false);
            }
        }
    }

    private boolean fits(@Nullable Waiter next) {
        long now = inFlight.get();
        return next != null && (now == 0 || now + next.bytes <= lowWaterMark);
    }

    private void pass(Waiter next) {
        add(next.bytes);
        if (parent == null) {
            next.granted.run();
        } else {
            parent.reserve(next.bytes, next.granted);
        }
    }
}
