/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Charges the shared read of each stream or table to the owner of its oldest subscriber. The last subscriber's owner pays until
 * the feed has closed, so no feed runs without a charge. Confined to one event loop.
 *
 * @param <K> the name of a stream or table
 */
public final class FeedAccountant<K> {
    /** A subscription or watch. */
    public interface Subscriber {
        BudgetOwner owner();

        /** Reserves the subscriber's own memory for a number of segments, or throws as {@link MemoryLimiter#reserve} does. */
        void reserveMemory(int segments);

        /** Ends the subscriber, which must call {@link #remove} before it returns. */
        void fail(Throwable cause);
    }

    private static final class Charge {
        /** Oldest first. */
        final Set<Subscriber> subscribers = new LinkedHashSet<>();

        MemoryLimiter.Reservation memory;
        int segments;

        Charge(MemoryLimiter.Reservation memory, int segments) {
            this.memory = memory;
            this.segments = segments;
        }
    }

    private final MemoryLimiter state;
    private final Predicate<K> hasFeed;
    private final Map<K, Charge> charges = new HashMap<>();

    public FeedAccountant(MemoryLimiter state, Predicate<K> hasFeed) {
        this.state = state;
        this.hasFeed = hasFeed;
    }

    /**
     * Adds a subscriber, and reserves its memory.
     *
     * @throws ProblemException with status 429 if its owner cannot afford it; the caller must then end the subscriber
     */
    public void add(K name, Subscriber subscriber, int segments) {
        subscriber.reserveMemory(segments);
        Charge charge = charges.get(name);
        if (charge == null) {
            charge = new Charge(state.reserve(subscriber.owner(), PeerLimits.tailReaderBytes(segments)), segments);
            charges.put(name, charge);
        } else if (charge.subscribers.isEmpty()) {
            chargeTo(subscriber, charge, Math.max(segments, charge.segments));
        }
        charge.subscribers.add(subscriber);
    }

    /** Removes a subscriber, if it was added. If the next one's owner cannot afford the feed, the charge stays where it is. */
    public void remove(K name, Subscriber subscriber) {
        Charge charge = charges.get(name);
        if (charge == null || !charge.subscribers.remove(subscriber)) {
            return;
        }
        if (charge.subscribers.isEmpty()) {
            releaseIfUnused(name);
            return;
        }
        try {
            chargeTo(charge.subscribers.iterator().next(), charge, charge.segments);
        } catch (ProblemException shareUsed) {
            // The next removal tries again.
        }
    }

    /**
     * Updates the charges after a feed has reported its segments, and fails the subscribers that cannot afford a growth. Charges
     * do not shrink, because subscribers that lag keep their old positions.
     *
     * @return false if no subscriber is left to pay for the growth, so that the feed must close
     */
    public boolean grow(K name, int segments) {
        Charge charge = charges.get(name);
        if (charge == null || segments <= charge.segments) {
            return true;
        }
        for (Subscriber subscriber : List.copyOf(charge.subscribers)) {
            try {
                // A failure can end the other subscribers of the same connection.
                if (charge.subscribers.contains(subscriber)) {
                    subscriber.reserveMemory(segments);
                    if (charge.segments < segments) {
                        chargeTo(subscriber, charge, segments);
                    }
                }
            } catch (ProblemException shareUsed) {
                subscriber.fail(shareUsed);
            }
        }
        return charge.segments == segments;
    }

    /** Ends the charge for a stream or table that has neither subscribers nor a feed. Must be called after a feed has closed. */
    public void releaseIfUnused(K name) {
        Charge charge = charges.get(name);
        if (charge != null && charge.subscribers.isEmpty() && !hasFeed.test(name)) {
            charges.remove(name);
            charge.memory.release();
        }
    }

    private void chargeTo(Subscriber payer, Charge charge, int segments) {
        long bytes = PeerLimits.tailReaderBytes(segments);
        if (charge.memory.owner().equals(payer.owner())) {
            charge.memory.resize(bytes);
        } else {
            MemoryLimiter.Reservation moved = state.reserve(payer.owner(), bytes);
            charge.memory.release();
            charge.memory = moved;
        }
        charge.segments = segments;
    }
}
