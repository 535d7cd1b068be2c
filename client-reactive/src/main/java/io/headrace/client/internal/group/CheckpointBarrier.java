/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import org.jspecify.annotations.Nullable;

/**
 * Blocks events at a checkpoint until the checkpoint has been passed and written. With acknowledgements, passing alone
 * is not sufficient: an event emitted before the write would be included in the checkpoint and treated as consumed
 * without being acknowledged. The same applies to a segment released at that point. Confined to the event loop.
 */
final class CheckpointBarrier {
    private enum State {
        /** The reader is not at a checkpoint. */
        LIFTED,
        /** The checkpoint has not been emitted yet. */
        REACHED,
        /** Waiting for the subscriber to pass the checkpoint or acknowledge all preceding events. */
        WAITING,
        /** The subscriber has passed the checkpoint, and the write is pending. */
        PASSED
    }

    private final boolean emitCheckpoints;
    private final boolean awaitAcknowledgements;
    private final AcknowledgementTracker ackTracker;
    private State state = State.LIFTED;

    /** The current checkpoint, or null if the barrier is lifted. */
    private @Nullable String checkpoint;

    /**
     * Creates a lifted barrier.
     *
     * @param emitCheckpoints whether checkpoints are emitted for the subscriber to pass
     * @param awaitAcknowledgements whether checkpoints that are not emitted wait for all emitted events to be acknowledged
     */
    CheckpointBarrier(boolean emitCheckpoints, boolean awaitAcknowledgements, AcknowledgementTracker ackTracker) {
        this.emitCheckpoints = emitCheckpoints;
        this.awaitAcknowledgements = awaitAcknowledgements;
        this.ackTracker = ackTracker;
    }

    /**
     * Enters a checkpoint and returns true if it is passed immediately. Events are blocked until {@link #lift}, unless
     * both checkpoint emission and acknowledgements are disabled.
     */
    boolean reach(String name) {
        if (!emitCheckpoints && !awaitAcknowledgements) {
            return true;
        }
        checkpoint = name;
        state = emitCheckpoints ? State.REACHED : State.WAITING;
        return !emitCheckpoints && ackTracker.isFullyAcknowledged();
    }

    /** Unblocks events after the checkpoint has been written or abandoned. */
    void lift() {
        checkpoint = null;
        state = State.LIFTED;
    }

    /** Returns whether events are blocked. */
    boolean isBlocking() {
        return state != State.LIFTED;
    }

    /** Returns the checkpoint to emit next, or null if none is pending. */
    @Nullable
    String next() {
        return state == State.REACHED ? checkpoint : null;
    }

    void onEmitted() {
        state = State.WAITING;
    }

    /** Records that the subscriber passed an emitted checkpoint. Stale checkpoints are ignored. */
    void pass(String name) {
        if (name.equals(checkpoint)) {
            state = State.PASSED;
        }
    }

    /**
     * Returns whether the subscriber has passed the current checkpoint, in which case all emitted events precede it.
     */
    boolean isPassed() {
        return state == State.PASSED;
    }

    /** Returns the current checkpoint if all emitted events are acknowledged, otherwise null. */
    @Nullable
    String acknowledgedCheckpoint() {
        return ackTracker.isFullyAcknowledged() ? checkpoint : null;
    }
}
