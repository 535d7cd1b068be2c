/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the partially received frame or append of one connection against its owner's share. While that is full,
 * only one of the owner's connections with a partial frame is read at a time, so that completing its frame frees capacity. A peer that
 * does not complete a frame in time is disconnected; time during which the server has paused the socket is excluded.
 * Confined to the connection's event loop.
 */
final class PartialFrameTracker {
    /** A connection may always buffer this much, so that it can log in beside others from its address. */
    static final int SMALL_BYTES = 2048;

    private final WireNode node;
    private final WireLimits limits;
    private ByteBudget share;
    private ByteBudget exemption;

    private int bytes;

    /** Whether this is the one connection that is read while the share is full. */
    private boolean isExempt;

    private boolean firstFrameReceived;
    private boolean isTimerSuspended;

    /** The {@link System#nanoTime} at which the timeout for the current frame started. */
    private long startNanos;

    PartialFrameTracker(WireNode node, BudgetOwner owner, long now) {
        this.node = node;
        this.share = node.partialFrames().shareOf(owner);
        this.exemption = node.exemptions().shareOf(owner);
        this.limits = node.options().limits();
        this.startNanos = now;
    }

    /** Charges another owner from the next {@link #update} on. */
    void setOwner(BudgetOwner owner) {
        close();
        share = node.partialFrames().shareOf(owner);
        exemption = node.exemptions().shareOf(owner);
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
        boolean isNewFrame = bytes == 0 && firstFrameReceived;
        share.resize(bytes, size);
        bytes = size;
        if (isTimerSuspended || isPaused || isNewFrame) {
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

    /** Returns whether the connection must be closed instead of buffering {@code size} bytes. */
    boolean isOverdrawn(int size) {
        return size > Math.max(bytes, SMALL_BYTES) && FlowControl.isOverdrawn(share);
    }

    /** Returns whether the owner has capacity for more of this frame. */
    boolean canGrow() {
        if (bytes < SMALL_BYTES || !share.isFull()) {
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
        if (bytes > 0 && share.isFull() && millis > limits.stalledMillis()) {
            return "incomplete command timed out after " + limits.stalledMillis()
                    + " ms because its owner has too many incomplete commands";
        }
        return null;
    }

    void close() {
        share.release(bytes);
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
