/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.FeedLoop;
import io.headrace.bridge.protocol.Rejection;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds a pool's deliveries from their arrival to their answer, and selects those for each fetch. Performs no I/O. Not thread-safe.
 *
 * <p>The member survives a worker's crash, so this table takes over its crash counting. An event that was unanswered in two
 * failures becomes a <i>suspect</i>, which a worker gets only when it holds nothing else. If that worker fails too, the attempt counts.
 */
final class LeaseTable {
    /** How long the calls of a lost session are assumed to continue. */
    static final long GRACE_MILLIS = 3_000;

    private static final int FAILURES_BEFORE_SUSPICION = 2;

    private static final Rejection CRASH =
            Rejection.of("the worker crashed, disconnected or timed out during the attempt");

    /** A worker may be waiting for a full batch, so it holds a suspect alone only for this time. */
    private static final long ISOLATION_MILLIS = 10_000;

    /** Bounds the suspects that are remembered between their attempts, because the next one may go to another member. */
    private static final int MAX_CHARGED_EVENTS = 1_000;

    /** The approximate size of the fields that a message adds to an event. */
    private static final int EVENT_OVERHEAD_BYTES = 128;

    /** The deliveries of a connected worker. */
    static class Holder {
        final Set<Offer> leases = new LinkedHashSet<>();

        /** The deliveries that no other worker may take. */
        final Deque<Offer> reserved = new ArrayDeque<>();

        /** The IDs of the recalled leases that the worker has not been told about. */
        final List<String> recalls = new ArrayList<>();

        /** Until this time, the holder gets a delivery only if it has no leases. */
        long isolationEndMillis = Long.MIN_VALUE;
    }

    /** A delivery that waits in a queue or is leased. */
    static final class Offer {
        final Delivery<byte[]> delivery;

        /** Null unless the offer waits. */
        private @Nullable Deque<Offer> queue;

        /** Null unless the offer is leased. */
        private @Nullable String id;

        private @Nullable Holder holder;
        private long timeoutMillis;
        private long deadlineMillis;
        private int workerFailures;
        private boolean isRecalled;

        /** Until this time, a call of a previous session may be in progress, so the offer does not return to the member. */
        private long graceEndMillis = Long.MIN_VALUE;

        /** Whether the offer is leased to nobody, until its grace period ends. */
        private boolean isHeldBack;

        /** Whether the attempt counts as failed once the offer returns to the member. */
        private boolean isCharged;

        private Offer(Delivery<byte[]> delivery) {
            this.delivery = delivery;
        }

        EventPointer pointer() {
            return delivery.event().pointer();
        }

        boolean isOverdue(long nowMillis) {
            return nowMillis >= deadlineMillis;
        }

        @Nullable
        Holder holder() {
            return holder;
        }
    }

    private final FeedLoop clock;
    private final String idPrefix;
    private final boolean countsCrashes;
    private final Deque<Offer> shared = new ArrayDeque<>();
    private final Map<String, Offer> leases = new LinkedHashMap<>();
    private final Set<EventPointer> charged = new LinkedHashSet<>();

    /** A member that has lost its session offers its events again. They wait here for the end of their recalled lease. */
    private final Map<EventPointer, Deque<Offer>> repeats = new HashMap<>();

    private long leaseCount;

    /** @param countsCrashes whether the failure policy can pass over an event */
    LeaseTable(FeedLoop clock, String idPrefix, boolean countsCrashes) {
        this.clock = clock;
        this.idPrefix = idPrefix;
        this.countsCrashes = countsCrashes;
    }

    Offer add(Delivery<byte[]> delivery) {
        Offer offer = new Offer(delivery);
        if (!charged.isEmpty() && charged.remove(offer.pointer())) {
            offer.workerFailures = FAILURES_BEFORE_SUSPICION;
        }
        Deque<Offer> queue = repeats.isEmpty() ? shared : repeats.getOrDefault(offer.pointer(), shared);
        offer.queue = queue;
        queue.add(offer);
        return offer;
    }

    /** Returns the number of deliveries that any worker may take. */
    int available() {
        return shared.size();
    }

    Collection<Offer> leases() {
        return leases.values();
    }

    @Nullable
    Offer lease(String id) {
        return leases.get(id);
    }

    /** Returns whether a worker must answer its leases before it gets more. */
    static boolean isIsolated(Holder holder, long nowMillis) {
        return nowMillis < holder.isolationEndMillis && !holder.leases.isEmpty();
    }

    /**
     * Leases deliveries to a worker.
     *
     * @param holder null for a worker without a connection
     * @return an empty list only if nothing is available to the worker, or if it {@link #isIsolated}
     */
    List<WorkerEvent> take(@Nullable Holder holder, int maxEvents, WorkerCommand.Limits limits) {
        long nowMillis = clock.nowMillis();
        List<WorkerEvent> events = new ArrayList<>();
        long bytes = 0;
        while (events.size() < maxEvents && (holder == null || !isIsolated(holder, nowMillis))) {
            Deque<Offer> queue = holder == null || holder.reserved.isEmpty() ? shared : holder.reserved;
            Offer offer = queue.peek();
            if (offer == null) {
                break;
            }
            boolean isLarge =
                    offer.pointer().length() > limits.bytes() || !WorkerEvent.isLoaded(offer.delivery.event());
            bytes += isLarge ? limits.bytes() : offer.pointer().length() + EVENT_OVERHEAD_BYTES;
            if (bytes > limits.bytes() && !events.isEmpty()) {
                break;
            }
            queue.remove();
            if (holder == null || admit(holder, offer, nowMillis)) {
                events.add(toEvent(startLease(offer, holder, limits.ackTimeoutMillis(), nowMillis), offer, isLarge));
            }
        }
        return events;
    }

    /** Reserves a suspect instead if the worker has other leases. */
    private boolean admit(Holder holder, Offer offer, long nowMillis) {
        if (!isSuspect(offer)) {
            holder.isolationEndMillis = Long.MIN_VALUE;
            return true;
        }
        if (holder.leases.isEmpty()) {
            holder.isolationEndMillis = nowMillis + ISOLATION_MILLIS;
            return true;
        }
        holder.isolationEndMillis = Long.MAX_VALUE;
        addFirst(holder.reserved, offer);
        return false;
    }

    private boolean isSuspect(Offer offer) {
        return countsCrashes && offer.workerFailures >= FAILURES_BEFORE_SUSPICION;
    }

    private String startLease(Offer offer, @Nullable Holder holder, long timeoutMillis, long nowMillis) {
        // The random part keeps a late or mistaken answer from matching another delivery.
        String id = idPrefix
                + ++leaseCount
                + '-'
                + Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), Character.MAX_RADIX);
        offer.queue = null;
        offer.id = id;
        offer.holder = holder;
        offer.timeoutMillis = timeoutMillis;
        offer.deadlineMillis = nowMillis + timeoutMillis;
        leases.put(id, offer);
        if (holder != null) {
            holder.leases.add(offer);
        }
        return id;
    }

    private static WorkerEvent toEvent(String id, Offer offer, boolean isLarge) {
        Delivery<byte[]> delivery = offer.delivery;
        if (!isLarge) {
            return new WorkerEvent(id, delivery.attempt(), delivery.event(), false);
        }
        Optional<EventPointer> letter = delivery.deadLetter();
        return new WorkerEvent(
                id,
                delivery.attempt(),
                new Event<>(null, letter.orElse(offer.pointer()), WorkerEvent::noPosition),
                letter.isPresent());
    }

    /** Applies an answer to a lease. Returns false if the member's session has ended since the delivery. */
    boolean answer(Offer offer, WorkerCommand.Kind kind, @Nullable Rejection reason) {
        if (kind == WorkerCommand.Kind.EXTEND) {
            offer.deadlineMillis = clock.nowMillis() + offer.timeoutMillis;
            return true;
        }
        endLease(offer);
        if (kind != WorkerCommand.Kind.RELEASE) {
            unparkRepeats(offer);
        }
        return switch (kind) {
            case ACK -> offer.delivery.ack();
            case NACK -> offer.delivery.nack(Objects.requireNonNull(reason).toException());
            case RELEASE, EXTEND -> release(offer);
        };
    }

    private boolean release(Offer offer) {
        long now = clock.nowMillis();
        if (now >= offer.graceEndMillis) {
            unparkRepeats(offer);
            return offer.isCharged ? offer.delivery.nack(CRASH.toException()) : offer.delivery.release();
        }
        offer.isHeldBack = true;
        var unused = startLease(offer, null, offer.graceEndMillis - now, now);
        return true;
    }

    /** Ends an overdue lease that has no holder. */
    void expire(Offer offer) {
        String error = "the worker did not answer within " + offer.timeoutMillis / 1_000 + " seconds";
        var unused = answer(
                offer, offer.isHeldBack ? WorkerCommand.Kind.RELEASE : WorkerCommand.Kind.NACK, Rejection.of(error));
    }

    private void endLease(Offer offer) {
        leases.remove(offer.id);
        offer.id = null;
        if (offer.holder != null) {
            offer.holder.leases.remove(offer);
            offer.holder = null;
        }
    }

    private void unparkRepeats(Offer offer) {
        Deque<Offer> waiting = offer.isRecalled ? repeats.remove(offer.pointer()) : null;
        if (waiting != null) {
            waiting.forEach(repeat -> addFirst(shared, repeat));
        }
    }

    private static void addFirst(Deque<Offer> queue, Offer offer) {
        offer.queue = queue;
        queue.addFirst(offer);
    }

    /** Returns a waiting delivery to the member, or notes the recall of a lease. */
    void recall(Offer offer) {
        if (offer.isRecalled) {
            return;
        }
        if (offer.queue != null) {
            offer.queue.remove(offer);
            offer.queue = null;
            var unused = release(offer);
        }
        if (offer.id != null) {
            offer.isRecalled = true;
            repeats.putIfAbsent(offer.pointer(), new ArrayDeque<>());
            if (offer.holder != null) {
                offer.holder.recalls.add(offer.id);
            }
        }
    }

    /**
     * Takes all deliveries back from a worker.
     *
     * @param heir the worker that gets them, or null for any
     * @param mayBeCause selects the leases that may have made the worker fail
     */
    void revoke(Holder holder, @Nullable Holder heir, Predicate<Offer> mayBeCause) {
        List<Offer> causes = holder.leases.stream().filter(mayBeCause).toList();
        if (causes.size() == 1 && isSuspect(causes.get(0))) {
            charge(causes.get(0));
        }
        causes.forEach(offer -> offer.workerFailures++);
        List<Offer> returned = new ArrayList<>(holder.leases);
        for (Offer offer : returned) {
            endLease(offer);
            offer.graceEndMillis = heir == null ? offer.graceEndMillis : clock.nowMillis() + GRACE_MILLIS;
        }
        returned.addAll(holder.reserved);
        holder.reserved.clear();
        holder.recalls.clear();
        Collections.reverse(returned);
        for (Offer offer : returned) {
            if (offer.isRecalled || offer.isCharged) {
                var unused = release(offer);
            } else {
                addFirst(heir == null ? shared : heir.reserved, offer);
            }
        }
    }

    private void charge(Offer offer) {
        offer.isCharged = true;
        if (charged.add(offer.pointer()) && charged.size() > MAX_CHARGED_EVENTS) {
            charged.remove(charged.iterator().next());
        }
    }

    /** Returns the deliveries that are not leased. */
    Stream<Offer> waiting(Collection<? extends Holder> holders) {
        return Stream.of(
                        shared.stream(),
                        holders.stream().flatMap(holder -> holder.reserved.stream()),
                        repeats.values().stream().flatMap(Deque::stream))
                .flatMap(Function.identity());
    }

    /** Returns the waiting deliveries before the member leaves. It keeps those of failed workers, so that it counts the crash. */
    void releaseWaiting(Collection<? extends Holder> holders) {
        Stream.concat(waiting(holders), leases().stream().filter(offer -> offer.isHeldBack))
                .filter(offer -> offer.workerFailures == 0)
                .forEach(offer -> offer.delivery.release());
    }
}
