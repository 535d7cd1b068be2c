/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.ByteBudget;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the partially received frame or append of one connection against a node-wide budget. While the budget is full,
 * only one connection with a partial frame is read at a time, so that completing its frame frees capacity. A peer that
 * does not complete a frame in time is disconnected; time during which the server has paused the socket is excluded.
 * Confined to the connection's event loop.
 */
final class PartialFrameTracker {
    private final ByteBudget node;
    private final ByteBudget exemption;
    private final WireLimits limits;

    private int bytes;

    /** Whether this is the one connection that is read while the node's budget is full. */
    private boolean isExempt;

    private boolean firstFrameReceived;
    private boolean isTimerSuspended;

    /** The {@link System#nanoTime} at which the timeout for the current frame started. */
    private long startNanos;

    PartialFrameTracker(WireNode node, long now) {
        this.node = node.partialFrames();
        this.exemption = node.exemption();
        this.limits = node.options().limits();
        this.startNanos = now;
    }

    /** Records the completion of a frame. */
    void onFrameCompleted() {
        firstFrameReceived = true;
        isTimerSuspended = true; // makes update() restart the timeout for the next frame
        releaseExemption();
    }

    /**
     * Updates the state after parsing.
     *
     * @param size the bytes buffered for an incomplete frame or append
     * @param isPaused whether the socket is paused because of another limit
     */
    void update(int size, boolean isPaused, long now) {
        node.resize(bytes, size);
        bytes = size;
        if (isTimerSuspended || isPaused) {
            startNanos = now;
        }
        if (isPaused) {
            releaseExemption(); // lets another connection proceed
        }
        isTimerSuspended = isPaused;
    }

    int bytes() {
        return bytes;
    }

    /**
     * Returns whether the node has capacity for more of this frame. A new frame may start while usage is below twice
     * the limit.
     */
    boolean canGrow() {
        if (!node.isFull() || (bytes == 0 && node.inFlight() < 2 * node.limit())) {
            return true;
        }
        isExempt = isExempt || exemption.tryReserve(1);
        return isExempt;
    }

    /** Returns the reason to close the connection, or null if no timeout has expired. */
    @Nullable
    String checkTimeout(long now) {
        if (isTimerSuspended || (firstFrameReceived && bytes == 0)) {
            return null;
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(now - startNanos);
        if (!firstFrameReceived && millis > limits.firstFrameMillis()) {
            return "no command received within " + limits.firstFrameMillis() + " ms";
        }
        if (bytes > 0 && millis > limits.frameMillis()) {
            return "incomplete command timed out after " + limits.frameMillis() + " ms";
        }
        if (bytes > 0 && node.isFull() && millis > limits.stalledMillis()) {
            return "incomplete command timed out after " + limits.stalledMillis()
                    + " ms because the node has too many incomplete commands";
        }
        return null;
    }

    void close() {
        node.release(bytes);
        bytes = 0;
        releaseExemption();
    }

    private void releaseExemption() {
        if (isExempt) {
            isExempt = false;
            exemption.release(1);
        }
    }
}
