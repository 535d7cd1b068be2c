/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.ByteBudget;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The part that has arrived of one connection's next frame or append. Its bytes count in a budget of the node. While that
 * is full, connections with a part of a frame are not read, except for one at a time: completing its frame makes room. A
 * peer that does not complete a frame in time loses its connection; time during which this side does not read does not
 * count. Confined to the connection's event loop.
 */
final class PartialFrame {
    private final ByteBudget node;
    private final ByteBudget exemption;
    private final WireLimits limits;

    private int bytes;

    /** Whether this is the connection that is read although the node's budget is full. */
    private boolean isExempt;

    private boolean hasCompletedOne;
    private boolean isHeldUp;

    /** When the time for the current frame began, by the nano clock. */
    private long since;

    PartialFrame(WireNode node, long now) {
        this.node = node.partialFrames();
        this.exemption = node.exemption();
        this.limits = node.options().limits();
        this.since = now;
    }

    /** Notes that a frame was complete. */
    void completed() {
        hasCompletedOne = true;
        isHeldUp = true; // so that update restarts the time for the next frame
        endExemption();
    }

    /**
     * Updates the state after parsing.
     *
     * @param size bytes held of an incomplete frame or append
     * @param isPaused whether this side has stopped reading because of another limit
     */
    void update(int size, boolean isPaused, long now) {
        node.resize(bytes, size);
        bytes = size;
        if (isHeldUp || isPaused) {
            since = now;
        }
        if (isPaused) {
            endExemption(); // another connection may go on meanwhile
        }
        isHeldUp = isPaused;
    }

    int bytes() {
        return bytes;
    }

    /** Whether the node has room for more of this frame. For the beginning of one there is room up to twice the limit. */
    boolean mayGrow() {
        if (!node.isFull() || (bytes == 0 && node.inFlight() < 2 * node.limit())) {
            return true;
        }
        isExempt = isExempt || exemption.tryReserve(1);
        return isExempt;
    }

    /** Why the connection has to be closed, or null if the peer is in time. */
    @Nullable
    String timeout(long now) {
        if (isHeldUp || (hasCompletedOne && bytes == 0)) {
            return null;
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(now - since);
        if (!hasCompletedOne && millis > limits.firstFrameMillis()) {
            return "no command came within " + limits.firstFrameMillis() + " ms";
        }
        if (bytes > 0 && millis > limits.frameMillis()) {
            return "a command was not complete after " + limits.frameMillis() + " ms";
        }
        if (bytes > 0 && node.isFull() && millis > limits.stalledMillis()) {
            return "a command was not complete after " + limits.stalledMillis()
                    + " ms, while the node has too many incomplete commands";
        }
        return null;
    }

    void close() {
        node.release(bytes);
        bytes = 0;
        endExemption();
    }

    private void endExemption() {
        if (isExempt) {
            isExempt = false;
            exemption.release(1);
        }
    }
}
