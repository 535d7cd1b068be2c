/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.vertx.core.Future;
import java.time.Duration;

/**
 * Tracks for how long a member's session is certain not to have expired. Confined to the event loop, except for
 * {@link #isValid}.
 *
 * <p>A stored heartbeat starts the lease, because it invalidates every removal that was planned before it. A renewal in the
 * server's memory does not, so it only extends a lease that is still valid when the response arrives. During a lease, the
 * server thus never reports a whole timeout of silence.
 */
final class MemberLease {
    private static final int HEARTBEATS_PER_TIMEOUT = 5;

    private final GroupEnvironment environment;
    private final MemberId id;
    private final EventDispatcher.Owner member;

    private volatile long endNanos;
    private boolean isHeartbeatDue;
    private Future<?> renewal = Future.succeededFuture();

    MemberLease(GroupEnvironment environment, MemberId id, EventDispatcher.Owner member) {
        this.environment = environment;
        this.id = id;
        this.member = member;
        this.endNanos = environment.nanoTime();
    }

    /** Returns how long a lease lasts from the moment that a successful heartbeat or renewal was sent. */
    static Duration duration(Duration timeout) {
        return timeout.dividedBy(2);
    }

    Duration renewalInterval() {
        return id.timeout().dividedBy(HEARTBEATS_PER_TIMEOUT);
    }

    boolean isValid(long nanos) {
        return nanos - endNanos < 0;
    }

    /** Returns whether the member must store a heartbeat. */
    boolean needsHeartbeat(long nanos) {
        return isHeartbeatDue || !isValid(nanos);
    }

    void onHeartbeatStored(long sentNanos) {
        isHeartbeatDue = false;
        extend(sentNanos);
    }

    /** Must be called at each {@link #renewalInterval}. */
    void renew() {
        if (renewal.isComplete()) {
            long sentNanos = environment.nanoTime();
            renewal = environment.renewSession().onComplete(isRenewed -> onRenewal(sentNanos, isRenewed), member::fail);
        } else if (!isValid(environment.nanoTime())) {
            member.wakeMember(); // an append uses another connection, and may still succeed
        }
    }

    private void onRenewal(long sentNanos, boolean isRenewed) {
        GroupState state = environment.current();
        // Pravega readers balance by the stored heartbeats.
        if (isRenewed
                && isValid(environment.nanoTime())
                && state.isOnline(id.toString())
                && state.assigned().keySet().stream().allMatch(MemberId::hasSession)) {
            extend(sentNanos);
        } else {
            isHeartbeatDue = true;
            member.wakeMember();
        }
    }

    private void extend(long sentNanos) {
        long end = sentNanos + duration(id.timeout()).toNanos();
        if (end - endNanos > 0) {
            endNanos = end;
        }
    }
}
