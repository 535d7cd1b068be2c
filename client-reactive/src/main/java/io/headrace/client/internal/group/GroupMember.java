/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.group.DeletedDataSkipper.SkipResult;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.loop.ClientLoop;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates one reader with its group. Polls the group state and performs one action at a time, in the order defined
 * by {@link #processState}. A pending checkpoint blocks all other actions, so that no segment is reassigned before the reader
 * has passed it. Confined to the event loop.
 */
final class GroupMember {
    private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(50);

    /** Members complete a reset that exceeds this timeout, because its initiator may have failed. */
    private static final Duration RESET_TIMEOUT = Duration.ofSeconds(10);

    private static final long COMPACTION_THRESHOLD_BYTES = 512 << 10;
    private static final int COMPACT_ONE_IN = 20;

    /** The maximum number of attempts to skip deleted data when the state is modified concurrently. */
    private static final int MAX_SKIP_ATTEMPTS = 10;

    /** Reads the segments assigned to this member. */
    interface Reader {
        /** Starts reading a segment at the given position, which may be the end of the segment. */
        void open(String segment, SegmentPosition position, long endOffset);

        /**
         * Stops emitting from a segment and returns its current offset. The position is retained until {@link #close}.
         */
        long stop(String segment);

        /** Removes a segment that is no longer assigned to this reader. */
        void close(String segment);

        /** Returns the position in each open segment, as emitted or passed with a checkpoint. */
        SortedMap<String, SegmentPosition> positions();

        /** Returns the offsets at which other readers resume if this reader leaves. */
        Map<String, Long> resumeOffsets();

        /** Returns whether any event has been emitted. */
        boolean hasRead();

        /**
         * Delivers a checkpoint. Returns true if it is passed immediately, or false if {@link #onCheckpointPassed} will be called
         * later.
         */
        boolean onCheckpoint(String checkpoint);

        /** Called when a delivered checkpoint has been written or abandoned. */
        void onCheckpointFinished(String checkpoint);

        /** Stops emitting events but retains all positions. */
        void stopAll();

        void onEndOfData();

        void onFailed(Throwable cause);
    }

    private enum Phase {
        /** The member has not joined the group yet. */
        JOINING,
        /** Waiting for the next poll of the group state. */
        WAITING,
        /** Fetching or processing the group state. */
        PROCESSING,
        /** Stopped; the only remaining action is to leave the group. */
        STOPPED
    }

    private final LoopResources resources;
    private final String name;
    private final String id;
    private final Reader reader;
    private final GroupMembership membership;
    private final MemberAssignmentManager assignment;
    private final MemberCheckpointManager checkpoints;
    private final GroupSuccessorResolver successors;
    private final ReaderGroupAdmin admin;

    /** The last time this member observed no reset in progress or attempted to complete one. */
    private long resetSinceNanos = now();

    private Phase phase = Phase.JOINING;

    /** Whether a wakeup was requested since the last state fetch. */
    private boolean wakeupRequested;

    /** The timer for the next poll; active while waiting. */
    private ClientLoop.@Nullable Cancellable timer;

    GroupMember(LoopResources resources, String scope, String group, String id, Reader reader) {
        this.resources = resources;
        this.name = scope + '/' + group;
        this.id = id;
        this.reader = reader;
        this.membership = new GroupMembership(resources, scope, group, id);
        this.assignment = new MemberAssignmentManager(id, reader, membership);
        this.successors = new GroupSuccessorResolver(resources);
        this.admin = new ReaderGroupAdmin(resources, scope, group);
        GroupCalls calls = new GroupCalls(resources.controller());
        this.checkpoints = new MemberCheckpointManager(
                id, reader, (config, cut) -> calls.release(scope, group, config, cut), membership, assignment);
    }

    void join() {
        membership
                .join()
                .compose(state -> DeletedDataSkipper.isStreamMissing(state)
                        ? resolveMissingStreams()
                        : Future.succeededFuture(state))
                .onComplete(
                        state -> {
                            assignment.resetAcquireDelay();
                            checkpoints.restartTimer(state);
                            if (phase == Phase.JOINING) {
                                poll();
                            }
                        },
                        this::fail);
    }

    /** Checks for streams that were recreated after the group finished reading them. */
    private Future<GroupState> resolveMissingStreams() {
        return skip(state -> state, DeletedDataSkipper::resolveMissingStreams, MAX_SKIP_ATTEMPTS)
                .compose(skipped -> skipped.areAllStreamsDeleted()
                        ? Future.failedFuture(skipped.toException(name, ""))
                        : Future.succeededFuture(membership.current()));
    }

    /**
     * Handles the deletion of unread data in a segment. Leaves the group and advances it past all missing data, so that
     * the loss causes only one reader failure.
     */
    void onDataDeleted(String segment, HeadraceException cause) {
        if (phase == Phase.STOPPED) {
            return;
        }
        stopPolling();
        reader.stopAll();
        Map<String, Long> offsets = reader.resumeOffsets();
        skip(state -> state.apply(new RemoveReader(id, offsets)), DeletedDataSkipper::skip, MAX_SKIP_ATTEMPTS)
                .onComplete(
                        skipped -> reader.onFailed(skipped.toException(name, segment)),
                        failed -> reader.onFailed(cause));
    }

    /**
     * Advances the group past deleted data.
     *
     * @param change applied to the state first
     * @param search computes the resume position
     */
    private Future<SkipResult> skip(
            UnaryOperator<GroupState> change,
            BiFunction<LoopResources, GroupState, Future<SkipResult>> search,
            int attempts) {
        return membership.fetch().compose(before -> {
            GroupState changed = change.apply(before);
            return search.apply(resources, changed).compose(skipped -> {
                GroupState target = skipped.state();
                if (target.equals(changed) || attempts == 0) {
                    return Future.succeededFuture(skipped);
                }
                return membership
                        .update(current ->
                                current.equals(before) ? List.of(new Replace(target)) : List.<GroupRecord>of())
                        .compose(current -> current.equals(target)
                                ? Future.succeededFuture(skipped)
                                : skip(change, search, attempts - 1));
            });
        });
    }

    /** Leaves the group, releasing this reader's segments to other members. */
    Future<Void> leave() {
        stopPolling();
        return membership.leave(reader::resumeOffsets, checkpoints::publish);
    }

    private void stopPolling() {
        phase = Phase.STOPPED;
        if (timer != null) {
            timer.cancel();
        }
    }

    /** Called when the subscriber has passed a delivered checkpoint. */
    void onCheckpointPassed(String checkpoint) {
        if (checkpoints.markPassed(checkpoint)) {
            wakeUp();
        }
    }

    /** Called when a segment is fully read. Its successors are written to the state when a checkpoint is passed. */
    void onFinished(String segment) {
        checkpoints.markFullyRead(segment);
        successors
                .resolve(segment, membership.current())
                .onComplete(
                        nextSegments -> {
                            checkpoints.onSuccessorsResolved(segment, nextSegments);
                            wakeUp();
                        },
                        cause -> {
                            if (cause instanceof NotFoundException deleted) {
                                onDataDeleted(segment, deleted);
                            } else {
                                fail(cause);
                            }
                        });
    }

    /** Polls the state immediately, or after the current action completes. */
    private void wakeUp() {
        wakeupRequested = true;
        if (phase == Phase.WAITING) {
            poll();
        }
    }

    private void poll() {
        if (timer != null) {
            timer.cancel();
        }
        phase = Phase.PROCESSING;
        wakeupRequested = false;
        membership.fetch().compose(this::processState).onComplete(this::schedulePoll, this::fail);
    }

    private void schedulePoll(boolean immediately) {
        if (phase == Phase.STOPPED) {
            return;
        }
        phase = Phase.WAITING;
        if (immediately || wakeupRequested) {
            resources.loop().execute(() -> {
                if (phase == Phase.WAITING) {
                    poll();
                }
            });
            return;
        }
        timer = resources.loop().schedule(nextPollDelay(), this::poll);
    }

    private Duration nextPollDelay() {
        GroupState state = membership.current();
        long next = now() + state.config().settings().refreshInterval().toNanos();
        if (!checkpoints.hasPendingCheckpoint()) {
            next = checkpoints.nextActionNanos(Math.min(next, assignment.nextActionNanos(state)));
        }
        Duration remaining = Duration.ofNanos(next - now());
        return remaining.compareTo(MIN_POLL_INTERVAL) < 0 ? MIN_POLL_INTERVAL : remaining;
    }

    /** Performs the next due action. Completes with true if more actions may be due. */
    private Future<Boolean> processState(GroupState state) {
        if (phase == Phase.STOPPED) {
            return Future.succeededFuture(false);
        }
        if (!membership.isActive(state)
                || !state.segmentsOf(id).keySet().equals(reader.positions().keySet())) {
            return Future.failedFuture(membership.revokedError());
        }
        if (!state.updating()) {
            resetSinceNanos = now();
        } else if (now() - resetSinceNanos > RESET_TIMEOUT.toNanos()) {
            resetSinceNanos = now();
            return admin.completeReset().transform(ignored -> Future.succeededFuture(true));
        }
        Optional<String> checkpoint = state.checkpoints().nextFor(id);
        checkpoints.withdrawIfStale(checkpoint);
        if (checkpoint.isPresent()) {
            return checkpoints.process(checkpoint.get());
        }
        if (state.isAtEnd()) {
            reader.onEndOfData();
            return Future.succeededFuture(false);
        }
        if (assignment.mayAcquire(state)) {
            return assignment.acquire();
        }
        if (checkpoints.mayCreate()) {
            return checkpoints.create();
        }
        if (assignment.mayReport()) {
            return assignment.report(state);
        }
        return compact();
    }

    private Future<Boolean> compact() {
        return membership.bytesSinceCompaction() > COMPACTION_THRESHOLD_BYTES
                        && ThreadLocalRandom.current().nextInt(COMPACT_ONE_IN) == 0
                ? membership.compact().map(false)
                : Future.succeededFuture(false);
    }

    private static long now() {
        return System.nanoTime();
    }

    private void fail(Throwable cause) {
        if (phase != Phase.STOPPED) {
            reader.onFailed(ClientErrors.of(cause));
        }
    }
}
