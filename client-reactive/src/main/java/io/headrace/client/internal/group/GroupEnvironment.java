/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamCut;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** A member's access to time, the group state and the controller. Confined to the event loop unless stated otherwise. */
interface GroupEnvironment {

    /** Returns a monotonic clock, like {@link System#nanoTime}. */
    long nanoTime();

    /** Returns the wall clock, like {@link System#currentTimeMillis}. */
    long currentTimeMillis();

    Cancellable schedule(Duration delay, Runnable task);

    /** Returns whether the caller is on the event loop. Thread-safe. */
    boolean inLoop();

    /** Runs a task in a later turn of the event loop. Thread-safe. */
    void execute(Runnable task);

    /**
     * Returns the time until the next multiple of a period. Members of one process thereby act together, so their requests
     * share a system call and their commits an append.
     */
    Duration untilNextTick(Duration period);

    /** Starts following the group state. Must be called once, before the methods below. */
    void follow(GroupReplica.Observer observer);

    /** Returns the latest known state, without I/O. Valid after the first fetch or update. */
    GroupState current();

    /** Fetches the latest group state. */
    Future<GroupState> fetch();

    /**
     * Renews the session's lease on the server. Completes with true once {@link #current} includes all earlier changes, or with
     * false if the server keeps no lease.
     */
    Future<Boolean> renewSession();

    /** See {@link SessionMonitor.LeaseLookup}. */
    Future<Long> remainingLeaseMillis(MemberId member);

    /** Appends the records computed from the state, unless there are none. Recomputes them if the state has changed. */
    Future<GroupState> update(Function<GroupState, List<GroupRecord>> changes);

    /** Like {@link #update}, but also raises the session's commit number, atomically with the records. */
    Future<GroupState> commit(Function<GroupState, List<GroupRecord>> changes);

    /** Returns a number that the next successful {@link #commit} reaches or exceeds, and that no earlier one has. */
    long nextCommitNumber();

    /** Fetches the commit number of any current or previous session, or a negative number if it has never committed. */
    Future<Long> commitNumber(long session);

    /** Occasionally replaces the stored records with a snapshot. */
    Future<Void> compactIfDue();

    /** Resolves the segments that follow a finished segment. */
    Future<Map<String, FutureSegment>> successors(String segment, GroupState state);

    /** Tells the controller that the group no longer needs the data before a cut. */
    Future<Void> publishCut(GroupConfig config, StreamCut cut);

    /**
     * Applies a reset that the controller has stored, because its initiator may have failed.
     *
     * @param isOverdue whether to end the pause if the controller has none
     */
    Future<Void> completeReset(boolean isOverdue);
}
