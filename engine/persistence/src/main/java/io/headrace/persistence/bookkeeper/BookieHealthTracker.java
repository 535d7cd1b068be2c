/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.persistence.bookkeeper.BookieStatus.State;

/**
 * Derives the state of one bookie from probes and writes. Slowness is relative to the other bookies, so overload that
 * affects all of them marks none as slow. Time is counted in ticks, so a pause of this process does not count against
 * the bookie. Thread-safe.
 */
final class BookieHealthTracker {
    static final long TICK_MILLIS = 250;
    static final int UNRESPONSIVE_TICKS = 12;
    static final int LOST_MACHINE_TICKS = 4;
    static final int SLOW_TICKS = 16;
    static final int RECOVERY_TICKS = 40;

    /** Exceeds the timeout of a write, so that reconnecting fails no write that could still succeed. */
    static final int RECONNECT_TICKS = 28;

    private static final long MIN_SLOW_MILLIS = 200;
    private static final int SLOW_RATIO = 5;

    private State state = State.HEALTHY;
    private boolean isProbing;
    private boolean hasProbeFailed;
    private boolean hasLastRequestFailed;
    private long ticksSinceProbe = Integer.MAX_VALUE;
    private long lastLatencyMillis;
    private long silentTicks;
    private long slowTicks;
    private long fastTicks;
    private long failures;

    /** Returns whether the caller must send a probe. At most one is pending. */
    synchronized boolean tryStartProbe(int intervalTicks) {
        if (isProbing || ticksSinceProbe < intervalTicks) {
            return false;
        }
        isProbing = true;
        ticksSinceProbe = 0;
        return true;
    }

    synchronized void onProbeCompleted(boolean succeeded, long millis) {
        isProbing = false;
        hasProbeFailed = !succeeded;
        lastLatencyMillis = millis;
        onWriteCompleted(succeeded);
    }

    /** Writes also count as responses, because a probe queues behind them on a saturated connection. */
    synchronized void onWriteCompleted(boolean succeeded) {
        hasLastRequestFailed = !succeeded;
        if (succeeded) {
            silentTicks = 0;
        } else {
            failures++;
        }
    }

    /** Shortens the wait for a silent bookie. One that responds stays in use, because only the node's port may be blocked. */
    synchronized void onMachineLost() {
        if (silentTicks >= LOST_MACHINE_TICKS) {
            silentTicks = Math.max(silentTicks, UNRESPONSIVE_TICKS);
        }
    }

    /**
     * Advances the time by one tick.
     *
     * @param typicalMillis the median latency of the bookies that respond
     */
    synchronized void tick(long typicalMillis) {
        boolean isSlow = !hasProbeFailed && latencyMillis() > Math.max(MIN_SLOW_MILLIS, SLOW_RATIO * typicalMillis);
        ticksSinceProbe++;
        silentTicks += isProbing || hasProbeFailed ? 1 : 0;
        slowTicks = isSlow ? slowTicks + 1 : 0;
        fastTicks = isSlow ? 0 : fastTicks + 1;
        if (silentTicks >= UNRESPONSIVE_TICKS) {
            state = State.UNRESPONSIVE;
        } else if (state == State.UNRESPONSIVE) {
            state = isSlow ? State.SLOW : State.HEALTHY;
        } else if (slowTicks >= SLOW_TICKS) {
            state = State.SLOW;
        } else if (fastTicks >= RECOVERY_TICKS) {
            state = State.HEALTHY;
        }
    }

    /** Returns whether the connection should be replaced in this tick, because the bookie may have a new address. */
    synchronized boolean isReconnectDue() {
        return isProbing && silentTicks >= RECONNECT_TICKS && ticksSinceProbe % RECONNECT_TICKS == 0;
    }

    synchronized State state() {
        return state;
    }

    /** Returns whether {@link #latencyMillis} measures syncs rather than errors or silence. */
    synchronized boolean isResponding() {
        return !hasProbeFailed && state != State.UNRESPONSIVE;
    }

    synchronized long latencyMillis() {
        return Math.max(lastLatencyMillis, isProbing ? ticksSinceProbe * TICK_MILLIS : 0);
    }

    synchronized boolean hasLastRequestFailed() {
        return hasLastRequestFailed;
    }

    synchronized long failures() {
        return failures;
    }
}
