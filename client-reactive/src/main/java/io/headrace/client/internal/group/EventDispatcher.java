/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.EventPointer;
import io.headrace.client.Position.SegmentPosition;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the events of a member's segments to the subscriber, and tracks which of them have been processed. Confined
 * to the event loop.
 *
 * @param <I> the type of the emitted items
 */
interface EventDispatcher<I> {

    /** The member on whose behalf a dispatcher works. */
    interface Owner {

        /** Returns whether the session is certain to be valid at the given time. Only then may events be delivered. Thread-safe. */
        boolean hasLease(long nanos);

        /** Signals that an item may be available for the subscriber. */
        void wakeSubscriber();

        /** Signals that a segment has drained or a checkpoint has been passed. */
        void wakeMember();

        /** Stores offsets and finished replays as a commit decision. Fails if the member has been removed; see {@link OutputCommitter}. */
        Future<Void> commit(Map<String, Long> offsets, Collection<Replay> replays);

        /** Stores the progress now, instead of at the next commit interval. */
        Future<Void> storeProgress();

        /** Ends the membership with an error. */
        void fail(Throwable cause);
    }

    /** Called once, after the member has joined. */
    void start(Owner owner, GroupState state);

    /** Returns the tracker of replayed dead letters, or empty if this dispatcher leaves them to other members. */
    Optional<ReplayTracker> replays();

    /** Returns the progress to store when the member acquires a segment with the given one. */
    SegmentProgress inherit(SegmentProgress progress);

    /** Returns whether events are done individually, so that a successor can be read before its predecessors are complete. */
    boolean supportsEarlySuccessors();

    /**
     * Starts reading a segment; see {@link SegmentSource#open}.
     *
     * @param predecessors the open segments whose events precede this one's; empty unless it is an early successor
     */
    void open(
            String segment,
            SegmentPosition position,
            long endOffset,
            SegmentProgress progress,
            Collection<String> predecessors,
            Runnable onFinished);

    /** Starts winding down a segment that will be released, or that has been read to its end. */
    void drain(String segment, boolean isReleasing);

    /** Returns whether a segment passed to {@link #drain} has no more events to deliver and none in progress. */
    boolean isDrained(String segment);

    /** Forgets a segment that the member no longer owns. */
    void close(String segment);

    /** Returns the offset before which all events have been processed, at which another member would resume. */
    long processedOffset(String segment);

    /**
     * Returns the progress beyond {@link #processedOffset}, with up to {@code maxEntries} ranges and failure counts.
     *
     * @param isEarly whether the group has no offset for the segment yet, so that the progress starts at 0
     */
    SegmentProgress progress(String segment, boolean isEarly, int maxEntries);

    /** Returns the offset to report as the member's progress, which is not before {@link #processedOffset}. */
    long reportedOffset(String segment);

    /**
     * Sets the checkpoint that the member must pass next. Called repeatedly.
     *
     * @param checkpoint the checkpoint name, or null if none is pending
     * @return whether the checkpoint has been passed
     */
    boolean reachCheckpoint(@Nullable String checkpoint);

    /** Returns whether segments drain only at checkpoints. */
    boolean needsCheckpoints();

    /** Returns whether no background work remains, so that the subscription may complete. */
    boolean isIdle();

    /** Returns whether an item may be available. */
    boolean hasNext();

    /** Emits at most one item. */
    void emitNext(Consumer<I> emitter);

    /** Restarts the timeout of the attempt that is processing an event, if there is one. */
    void extendTimeout(EventPointer event);

    /**
     * Starts no further handler calls. The result succeeds once those in progress have ended and their output has been
     * committed, and fails after the drain timeout. Idempotent.
     */
    Future<Void> finishCalls();

    /** Returns whether {@link #finishCalls} has stopped the deliveries. */
    boolean isFinishing();

    /** Stops delivering but retains the offsets. The result succeeds once they no longer change. Idempotent. */
    Future<Void> stop();
}
