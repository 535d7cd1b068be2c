/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects expired sessions. A session has expired if its stored heartbeat has not changed for its timeout on the observer's
 * monotonic clock, and the server afterwards reports no lease for it. {@link MemberLease} explains why the member has then
 * stopped. Confined to the event loop.
 */
final class SessionMonitor {
    /** The interval between observations while {@link #hasSuspects} holds. */
    static final Duration SUSPECT_INTERVAL = Duration.ofMillis(250);

    /** Fetches the milliseconds until a lease expires: 0 if it has, and negative if the server keeps no leases. */
    @FunctionalInterface
    interface LeaseLookup {
        Future<Long> remainingMillis(MemberId member);
    }

    private enum Status {
        ALIVE,
        /** The member has missed several heartbeats. */
        SUSPECT,
        EXPIRED
    }

    /** Lasts until the member stores another heartbeat. */
    private static final class Watch {
        final MemberId id;
        final long heartbeat;
        long expiryNanos;
        Status status = Status.ALIVE;
        Future<?> lookup = Future.succeededFuture();

        Watch(MemberId id, long heartbeat, long expiryNanos) {
            this.id = id;
            this.heartbeat = heartbeat;
            this.expiryNanos = expiryNanos;
        }

        long suspicionNanos() {
            return expiryNanos - MemberLease.duration(id.timeout()).toNanos();
        }
    }

    private final LeaseLookup leases;
    private final Runnable onStatusChanged;
    private Map<String, Watch> watches = Map.of();

    /** @param onStatusChanged must not observe synchronously */
    SessionMonitor(LeaseLookup leases, Runnable onStatusChanged) {
        this.leases = leases;
        this.onStatusChanged = onStatusChanged;
    }

    /**
     * Observes all members. The result completes once their status is known.
     *
     * @param nanos the observer's monotonic clock
     * @param millis the observer's wall clock
     */
    Future<?> observeAll(GroupState state, long nanos, long millis) {
        observe(List.of(state.distances()), watch -> false, nanos, millis);
        return Future.all(watches.values().stream().map(watch -> watch.lookup).toList());
    }

    /**
     * Observes the members that follow the observer in a ring, so that a group's cost is linear in its size. A live member
     * takes over from there, unless its own failure would take longer to detect.
     */
    void observeSuccessors(GroupState state, MemberId observer, long nanos, long millis) {
        String id = observer.toString();
        observe(
                List.of(state.distances().tailMap(id + '\0'), state.distances().headMap(id)),
                watch -> watch.status == Status.ALIVE && watch.id.timeout().compareTo(observer.timeout()) <= 0,
                nanos,
                millis);
    }

    private void observe(List<Map<String, Long>> heartbeats, Predicate<Watch> isLast, long nanos, long millis) {
        Map<String, Watch> previous = watches;
        watches = new TreeMap<>();
        for (Map<String, Long> part : heartbeats) {
            for (Map.Entry<String, Long> member : part.entrySet()) {
                Watch watch = refresh(previous.get(member.getKey()), member.getKey(), member.getValue(), nanos, millis);
                if (watch != null) {
                    watches.put(member.getKey(), watch);
                    checkIfDue(watch, nanos);
                    if (isLast.test(watch)) {
                        return;
                    }
                }
            }
        }
    }

    private static @Nullable Watch refresh(
            @Nullable Watch known, String member, long heartbeat, long nanos, long millis) {
        if (known == null) {
            return MemberId.parse(member)
                    .map(id -> new Watch(id, heartbeat, nanos + estimateRemainingNanos(id, heartbeat, millis)))
                    .orElse(null);
        }
        return known.heartbeat == heartbeat
                ? known
                : new Watch(known.id, heartbeat, nanos + known.id.timeout().toNanos());
    }

    /**
     * Estimates the validity of a heartbeat that predates the first observation. Heartbeats contain the member's wall clock,
     * which may be wrong, so the observer still waits for at least the member's lease.
     */
    private static long estimateRemainingNanos(MemberId id, long heartbeat, long millis) {
        long age = TimeUnit.MILLISECONDS.toNanos(Math.abs(millis - heartbeat));
        return Math.max(
                MemberLease.duration(id.timeout()).toNanos(), id.timeout().toNanos() - age);
    }

    /** A failed lookup is repeated at the next observation. */
    private void checkIfDue(Watch watch, long nanos) {
        long dueNanos = watch.status == Status.ALIVE ? watch.suspicionNanos() : watch.expiryNanos;
        if (watch.status != Status.EXPIRED && watch.lookup.isComplete() && nanos - dueNanos >= 0) {
            watch.lookup = leases.remainingMillis(watch.id).onSuccess(remaining -> onLookup(watch, nanos, remaining));
        }
    }

    private void onLookup(Watch watch, long sentNanos, long remainingMillis) {
        long remainingNanos = Math.max(watch.expiryNanos - sentNanos, TimeUnit.MILLISECONDS.toNanos(remainingMillis));
        watch.expiryNanos = sentNanos + remainingNanos;
        Status before = watch.status;
        if (remainingNanos <= 0) {
            watch.status = Status.EXPIRED;
        } else {
            watch.status = sentNanos - watch.suspicionNanos() >= 0 ? Status.SUSPECT : Status.ALIVE;
        }
        if (watch.status != before) {
            onStatusChanged.run();
        }
    }

    /** Discards all observations. The observer has been cut off, so the other members may have been too. */
    void reset() {
        watches = Map.of();
    }

    /** Returns the members whose sessions have expired and that have stored no heartbeat up to the given state. */
    List<String> expired(GroupState state) {
        return watches.entrySet().stream()
                .filter(member -> member.getValue().status == Status.EXPIRED)
                .filter(member -> Long.valueOf(member.getValue().heartbeat)
                        .equals(state.distances().get(member.getKey())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns whether any observed member has missed several heartbeats. */
    boolean hasSuspects() {
        return watches.values().stream().anyMatch(watch -> watch.status != Status.ALIVE);
    }
}
