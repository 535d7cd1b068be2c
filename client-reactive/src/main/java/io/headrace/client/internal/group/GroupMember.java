/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.Place;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.group.DeletedData.Skipped;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.loop.Loop;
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
 * by {@link #react}. A pending checkpoint blocks all other actions, so that no segment is reassigned before the reader
 * has passed it. Confined to the event loop.
 */
final class GroupMember {
    private static final Duration MIN_PAUSE = Duration.ofMillis(50);

    /** Members complete a reset that exceeds this timeout, because its initiator may have failed. */
    private static final Duration MAX_RESET = Duration.ofSeconds(10);

    private static final long COMPACT_BYTES = 512 << 10;
    private static final int COMPACT_ONE_IN = 20;

    /** The maximum number of attempts to skip deleted data when the state is modified concurrently. */
    private static final int SKIP_ATTEMPTS = 10;

    /** Reads the segments assigned to this member. */
    interface Reader {
        /** Starts reading a segment at the given position, which may be the end of the segment. */
        void open(String segment, Place place, long endOffset);

        /**
         * Stops emitting from a segment and returns its current offset. The position is retained until {@link #close}.
         */
        long stop(String segment);

        /** Removes a segment that is no longer assigned to this reader. */
        void close(String segment);

        /** Returns the position in each open segment, as emitted or passed with a checkpoint. */
        SortedMap<String, Place> places();

        /** Returns the offsets at which other readers resume if this reader leaves. */
        Map<String, Long> leavingOffsets();

        /** Returns whether any event has been emitted. */
        boolean hasRead();

        /**
         * Delivers a checkpoint. Returns true if it is passed immediately, or false if {@link #passed} will be called
         * later.
         */
        boolean reach(String checkpoint);

        /** Called when a delivered checkpoint has been written or abandoned. */
        void forget(String checkpoint);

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
        REACTING,
        /** Stopped; the only remaining action is to leave the group. */
        ENDED
    }

    private final Resources resources;
    private final String name;
    private final String id;
    private final Reader reader;
    private final GroupMembership membership;
    private final MemberAssignment assignment;
    private final MemberCheckpoints checkpoints;
    private final Successors successors;
    private final GroupControl control;

    /** The last time this member observed no reset in progress or attempted to complete one. */
    private long resetSince = now();

    private Phase phase = Phase.JOINING;

    /** Whether a wakeup was requested since the last state fetch. */
    private boolean wokenUp;

    /** The timer for the next poll; active while waiting. */
    private Loop.@Nullable Cancellable timer;

    GroupMember(Resources resources, String scope, String group, String id, Reader reader) {
        this.resources = resources;
        this.name = scope + '/' + group;
        this.id = id;
        this.reader = reader;
        this.membership = new GroupMembership(resources, scope, group, id);
        this.assignment = new MemberAssignment(id, reader, membership);
        this.successors = new Successors(resources);
        this.control = new GroupControl(resources, scope, group);
        GroupCalls calls = new GroupCalls(resources.controller());
        this.checkpoints = new MemberCheckpoints(
                id, reader, (config, cut) -> calls.release(scope, group, config, cut), membership, assignment);
    }

    void join() {
        membership
                .join()
                .compose(state -> DeletedData.isStreamMissing(state) ? findStreams() : Future.succeededFuture(state))
                .onComplete(
                        state -> {
                            assignment.acquireSoon();
                            checkpoints.restartTimer(state);
                            if (phase == Phase.JOINING) {
                                step();
                            }
                        },
                        this::fail);
    }

    /** Checks for streams that were recreated after the group finished reading them. */
    private Future<GroupState> findStreams() {
        return skip(state -> state, DeletedData::findStreams, SKIP_ATTEMPTS)
                .compose(skipped -> skipped.isAllGone()
                        ? Future.failedFuture(skipped.explain(name, ""))
                        : Future.succeededFuture(membership.current()));
    }

    /**
     * Handles the deletion of unread data in a segment. Leaves the group and advances it past all missing data, so that
     * the loss causes only one reader failure.
     */
    void dataDeleted(String segment, HeadraceException cause) {
        if (phase == Phase.ENDED) {
            return;
        }
        end();
        reader.stopAll();
        Map<String, Long> offsets = reader.leavingOffsets();
        skip(state -> state.apply(new RemoveReader(id, offsets)), DeletedData::skip, SKIP_ATTEMPTS)
                .onComplete(
                        skipped -> reader.onFailed(skipped.explain(name, segment)), failed -> reader.onFailed(cause));
    }

    /**
     * Advances the group past deleted data.
     *
     * @param change applied to the state first
     * @param search computes the resume position
     */
    private Future<Skipped> skip(
            UnaryOperator<GroupState> change, BiFunction<Resources, GroupState, Future<Skipped>> search, int attempts) {
        return membership.fetch().compose(before -> {
            GroupState changed = change.apply(before);
            return search.apply(resources, changed).compose(skipped -> {
                GroupState wanted = skipped.state();
                if (wanted.equals(changed) || attempts == 0) {
                    return Future.succeededFuture(skipped);
                }
                return membership
                        .update(now -> now.equals(before) ? List.of(new Replace(wanted)) : List.<GroupRecord>of())
                        .compose(now -> now.equals(wanted)
                                ? Future.succeededFuture(skipped)
                                : skip(change, search, attempts - 1));
            });
        });
    }

    /** Leaves the group, releasing this reader's segments to other members. */
    Future<Void> leave() {
        end();
        return membership.leave(reader::leavingOffsets, checkpoints::publish);
    }

    private void end() {
        phase = Phase.ENDED;
        if (timer != null) {
            timer.cancel();
        }
    }

    /** Called when the subscriber has passed a delivered checkpoint. */
    void passed(String checkpoint) {
        if (checkpoints.passed(checkpoint)) {
            wakeUp();
        }
    }

    /** Called when a segment is fully read. Its successors are written to the state when a checkpoint is passed. */
    void onFinished(String segment) {
        checkpoints.atEnd(segment);
        successors
                .of(segment, membership.current())
                .onComplete(
                        followers -> {
                            checkpoints.finished(segment, followers);
                            wakeUp();
                        },
                        cause -> {
                            if (cause instanceof NotFoundException deleted) {
                                dataDeleted(segment, deleted);
                            } else {
                                fail(cause);
                            }
                        });
    }

    /** Polls the state immediately, or after the current action completes. */
    private void wakeUp() {
        wokenUp = true;
        if (phase == Phase.WAITING) {
            step();
        }
    }

    private void step() {
        if (timer != null) {
            timer.cancel();
        }
        phase = Phase.REACTING;
        wokenUp = false;
        membership.fetch().compose(this::react).onComplete(this::pause, this::fail);
    }

    private void pause(boolean again) {
        if (phase == Phase.ENDED) {
            return;
        }
        phase = Phase.WAITING;
        if (again || wokenUp) {
            resources.loop().execute(() -> {
                if (phase == Phase.WAITING) {
                    step();
                }
            });
            return;
        }
        timer = resources.loop().after(untilNext(), this::step);
    }

    private Duration untilNext() {
        GroupState state = membership.current();
        long next = now() + state.config().settings().refreshInterval().toNanos();
        if (!checkpoints.isShown()) {
            next = checkpoints.nextNanos(Math.min(next, assignment.nextNanos(state)));
        }
        Duration left = Duration.ofNanos(next - now());
        return left.compareTo(MIN_PAUSE) < 0 ? MIN_PAUSE : left;
    }

    /** Performs the next due action. Completes with true if more actions may be due. */
    private Future<Boolean> react(GroupState state) {
        if (phase == Phase.ENDED) {
            return Future.succeededFuture(false);
        }
        if (!membership.isHeld(state)
                || !state.segmentsOf(id).keySet().equals(reader.places().keySet())) {
            return Future.failedFuture(membership.ended());
        }
        if (!state.updating()) {
            resetSince = now();
        } else if (now() - resetSince > MAX_RESET.toNanos()) {
            resetSince = now();
            return control.adopt().transform(tried -> Future.succeededFuture(true));
        }
        Optional<String> checkpoint = state.checkpoints().nextFor(id);
        checkpoints.forgetUnless(checkpoint);
        if (checkpoint.isPresent()) {
            return checkpoints.reach(checkpoint.get());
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
        return membership.bytesSinceCompaction() > COMPACT_BYTES
                        && ThreadLocalRandom.current().nextInt(COMPACT_ONE_IN) == 0
                ? membership.compact().map(false)
                : Future.succeededFuture(false);
    }

    private static long now() {
        return System.nanoTime();
    }

    private void fail(Throwable cause) {
        if (phase != Phase.ENDED) {
            reader.onFailed(Errors.of(cause));
        }
    }
}
