/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.ProblemException;
import java.util.function.BiConsumer;

/**
 * Limits memory that a peer cannot wait for, because it is already in use or because only the peer itself will free it. An
 * owner that has used its share gets an error. Thread-safe.
 */
public final class MemoryLimiter {

    private final String contents;
    private final ByteBudget budget;

    /** @param contents what the memory holds, as a plural noun for error messages */
    public MemoryLimiter(String contents, ByteBudget budget) {
        this.contents = contents;
        this.budget = budget;
    }

    /** Returns a limiter for peers that are trusted, or limited otherwise. */
    public static MemoryLimiter unlimited() {
        return new MemoryLimiter("peers", new ByteBudget(Long.MAX_VALUE));
    }

    /** Passes the description of the contents and the budget to a monitor. */
    public void reportTo(BiConsumer<String, ByteBudget> monitor) {
        monitor.accept(contents, budget);
    }

    /** Returns whether an owner holds less than it may still add. */
    public boolean hasAmpleCapacity(BudgetOwner owner) {
        ByteBudget share = budget.shareOf(owner);
        return share.inFlight() < share.available();
    }

    /** Returns the bytes that an owner may still add. */
    public long available(BudgetOwner owner) {
        return budget.shareOf(owner).available();
    }

    /**
     * Reserves memory. An empty reservation always succeeds.
     *
     * @throws ProblemException with status 429 if the bytes exceed the owner's share
     */
    public Reservation reserve(BudgetOwner owner, long bytes) {
        Reservation reservation = new Reservation(owner);
        reservation.resize(bytes);
        return reservation;
    }

    /** The memory of one item. Confined to one thread. */
    public final class Reservation {
        private final BudgetOwner owner;
        private final ByteBudget share;
        private long bytes;

        private Reservation(BudgetOwner owner) {
            this.owner = owner;
            this.share = budget.shareOf(owner);
        }

        BudgetOwner owner() {
            return owner;
        }

        /**
         * Sets the size in bytes.
         *
         * @throws ProblemException with status 429 if the growth exceeds the owner's share; the size is then unchanged
         */
        public void resize(long size) {
            if (size <= bytes) {
                share.resize(bytes, size);
            } else if (!share.tryReserve(size - bytes)) {
                throw new ProblemException(
                        429,
                        owner + " has used its share of the node's memory for " + contents + " ("
                                + (share.inFlight() >> 10) + " of " + (budget.limit() >> 10)
                                + " KiB); retry when some have ended");
            }
            bytes = size;
        }

        /** Frees the memory. Idempotent. */
        public void release() {
            resize(0);
        }
    }
}
