/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.internal.group.DeliveryWindow.Entry;
import io.headrace.client.internal.group.DeliveryWindow.State;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts a call that crashes its consumer as a failed attempt, without charging the events beside it. Confined to the
 * event loop.
 *
 * <p>Storing every attempt before its call would be slow. Instead, a member counts itself in {@link SegmentProgress#owners}
 * when it acquires a segment, and clears that count once it has advanced. If it finds that its predecessor did not get that
 * far, it <i>isolates</i> calls for a while: it makes one at a time, and stores each as failed before it starts.
 * A subscriber without a handler may be waiting for a full batch, so its isolation ends on time, without a charge.
 */
final class CrashGuard {
    /** If the bad event comes later, the consumer crashes again, but has advanced towards it. */
    private static final Duration ISOLATION_TIME = Duration.ofSeconds(10);

    private record Acquisition(long offset, int owners, long nanos) {}

    private final GroupEnvironment environment;
    private final boolean hasHandler;
    private final Map<String, Acquisition> unproven = new HashMap<>();

    private boolean isIsolating;
    private long isolationEndNanos;

    /** The entry whose next or current attempt is stored as failed. */
    private @Nullable Entry charged;

    private Future<Void> storing = Future.succeededFuture();

    CrashGuard(GroupEnvironment environment, boolean hasHandler) {
        this.hasHandler = hasHandler;
        this.environment = environment;
    }

    void onOpened(String segment, long offset, int owners, EventDispatcher.Owner member) {
        if (owners > 0) {
            unproven.put(segment, new Acquisition(offset, owners, environment.nanoTime()));
        }
        if (owners > 1) {
            isIsolating = true;
            isolationEndNanos = environment.nanoTime() + ISOLATION_TIME.toNanos();
            var unused = environment.schedule(ISOLATION_TIME, member::wakeSubscriber);
        }
    }

    void onClosed(String segment) {
        unproven.remove(segment);
    }

    boolean isIsolating() {
        if (charged != null && charged.state == State.ABANDONED) {
            charged = null;
        }
        if (isIsolating && environment.nanoTime() - isolationEndNanos >= 0 && (charged == null || !hasHandler)) {
            endIsolation();
        }
        return isIsolating;
    }

    boolean isStoring() {
        return !storing.succeeded();
    }

    /** Returns whether the entry's attempt has been stored. If not, stores it and then wakes the subscriber. */
    boolean charge(Entry entry, EventDispatcher.Owner member) {
        if (charged == entry) {
            return true;
        }
        charged = entry;
        storing = member.storeProgress().onComplete(stored -> member.wakeSubscriber(), member::fail);
        return false;
    }

    void onCallEnded() {
        charged = null;
    }

    void endIsolation() {
        charged = null;
        isIsolating = false;
    }

    /** Returns the number of failed attempts to store for an entry. */
    int failuresOf(Entry entry) {
        return entry.failures + (entry == charged && entry.state != State.ABANDONED ? 1 : 0);
    }

    /**
     * Returns the count of owners to store.
     *
     * @param offset the segment's first unprocessed offset
     * @param hasEndedCleanly whether the member is giving up the segment without a call in progress
     */
    int ownersOf(DeliveryWindow window, long offset, boolean hasEndedCleanly) {
        Acquisition acquired = unproven.get(window.segment);
        if (acquired == null) {
            return 0;
        }
        boolean isIdle = window.size() == 0 && environment.nanoTime() - acquired.nanos > ISOLATION_TIME.toNanos();
        if ((offset != acquired.offset || isIdle) && !isIsolating()) {
            unproven.remove(window.segment);
            return 0;
        }
        return hasEndedCleanly ? acquired.owners - 1 : acquired.owners;
    }
}
