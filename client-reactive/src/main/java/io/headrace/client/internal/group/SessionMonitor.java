/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Detects expired sessions from successive observations of the group state. A session expires when its heartbeat has not
 * changed for its timeout, measured on the observer's monotonic clock. Performs no I/O. Not thread-safe.
 */
final class SessionMonitor {

    /** The longest interval between observations. */
    static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private static final int HEARTBEATS_PER_TIMEOUT = 5;

    /** A member's last heartbeat, and for how long it has been observed. */
    private record Silence(long heartbeat, long nanos, long timeoutNanos) {}

    private Map<String, Silence> byMember = new HashMap<>();
    private long observedAtNanos;

    /** Returns how often a member must send a heartbeat. */
    static Duration heartbeatInterval(Duration timeout) {
        return timeout.dividedBy(HEARTBEATS_PER_TIMEOUT);
    }

    /** Returns how long after sending a successful heartbeat a member is certain not to have been expired. */
    static Duration lease(Duration timeout) {
        return timeout.dividedBy(2);
    }

    /**
     * Records the latest state.
     *
     * @param nanos the observer's monotonic clock
     * @param millis the observer's wall clock
     */
    void observe(GroupState state, long nanos, long millis) {
        Map<String, Silence> next = new TreeMap<>();
        state.distances().forEach((member, heartbeat) -> {
            Silence known = byMember.get(member);
            if (known == null) {
                MemberId.parse(member).ifPresent(id -> next.put(member, estimate(id, heartbeat, millis)));
            } else if (known.heartbeat != heartbeat) {
                next.put(member, new Silence(heartbeat, 0, known.timeoutNanos));
            } else {
                // A long gap means that the observer or the server was down, and the member may have been unable to
                // write.
                long elapsed = Math.min(nanos - observedAtNanos, known.timeoutNanos / 4);
                next.put(member, new Silence(heartbeat, known.nanos + elapsed, known.timeoutNanos));
            }
        });
        byMember = next;
        observedAtNanos = nanos;
    }

    /**
     * Estimates the age of a heartbeat that predates the first observation. Heartbeats contain the member's wall clock,
     * which may be wrong, so the observer still waits for at least the member's lease.
     */
    private static Silence estimate(MemberId id, long heartbeat, long millis) {
        long maxAge = id.timeout().minus(lease(id.timeout())).toNanos();
        long age = Math.max(0, Math.min(maxAge, TimeUnit.MILLISECONDS.toNanos(millis - heartbeat)));
        return new Silence(heartbeat, age, id.timeout().toNanos());
    }

    /** Returns the members whose sessions have expired and that have sent no heartbeat up to the given state. */
    List<String> expired(GroupState state) {
        return byMember.entrySet().stream()
                .filter(member -> member.getValue().nanos >= member.getValue().timeoutNanos)
                .filter(member -> Long.valueOf(member.getValue().heartbeat)
                        .equals(state.distances().get(member.getKey())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns whether any member appears to have missed several heartbeats. */
    boolean hasSuspects() {
        return byMember.values().stream().anyMatch(silence -> silence.nanos >= silence.timeoutNanos / 2);
    }
}
