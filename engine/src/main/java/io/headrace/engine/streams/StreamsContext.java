/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.streams.Row.WorkRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Failed;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Gives handlers access to the state during one turn, and provides the operations that modify it or produce output. */
final class StreamsContext {
    /** Maximum size of a row created by a command. Leaves a safety margin below the maximum record size. */
    static final int MAX_ROW_BYTES = 768 << 10;

    private final Turn<StreamCommand, StreamReply> turn;
    private final StreamsState state;
    private final WorkflowRunner workflows;
    private final WaiterRegistry waiters;
    private final HeapQuota quota;
    private final CheckScheduler checks;
    private final Set<Subject> released;
    private final Supplier<Optional<String>> diskShortage;
    private final BooleanSupplier isUpgraded;

    /** @param released collects the subjects whose work completes in this turn */
    StreamsContext(
            Turn<StreamCommand, StreamReply> turn,
            StreamsState state,
            WorkflowRunner workflows,
            WaiterRegistry waiters,
            HeapQuota quota,
            CheckScheduler checks,
            Set<Subject> released,
            Supplier<Optional<String>> diskShortage,
            BooleanSupplier isUpgraded) {
        this.turn = turn;
        this.state = state;
        this.workflows = workflows;
        this.waiters = waiters;
        this.quota = quota;
        this.checks = checks;
        this.released = released;
        this.diskShortage = diskShortage;
        this.isUpgraded = isUpgraded;
    }

    Turn<StreamCommand, StreamReply> turn() {
        return turn;
    }

    StreamsState state() {
        return state;
    }

    long now() {
        return turn.now();
    }

    /** See {@link StreamsMachine#setDiskShortage}. */
    Optional<String> diskShortage() {
        return diskShortage.get();
    }

    /** See {@link StreamsMachine#setUpgraded}. */
    boolean isUpgraded() {
        return isUpgraded.getAsBoolean();
    }

    HeapQuota quota() {
        return quota;
    }

    CheckScheduler checks() {
        return checks;
    }

    /** Logs a row and immediately applies it to the state. */
    void put(Row row) {
        turn.log(RowCodec.record(RowCodec.PUT, row));
    }

    void remove(Row row) {
        turn.log(RowCodec.record(RowCodec.REMOVE, row));
    }

    /** Returns whether a row with caller-supplied data is small enough to be logged. */
    static boolean fits(Row row) {
        return RowCodec.record(RowCodec.PUT, row).size() <= MAX_ROW_BYTES;
    }

    /** Sends a reply once the log confirms that the state was not stale when the command executed. */
    void reply(ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
        turn.replyConfirmed(replyTo, reply);
    }

    void fail(ReplyTo<? super StreamReply> replyTo, Code code, String message) {
        reply(replyTo, new Failed(code, message));
    }

    /** Rejects a command because the {@link #quota} is exhausted. */
    void failQuotaExceeded(ReplyTo<? super StreamReply> replyTo) {
        reply(replyTo, quota.rejection(now()));
    }

    /**
     * Rejects a creation that nodes of version 0.4.0 could not serve or list, and returns whether it did.
     *
     * @param name a name with at most one internal prefix
     */
    boolean rejectIfNameNeedsUpgrade(String name, ReplyTo<? super StreamReply> replyTo) {
        if (name.lastIndexOf('_') <= 0 || isUpgraded()) {
            return false;
        }
        fail(
                replyTo,
                Code.FAILED_PRECONDITION,
                "the underscore in the name " + name + " requires version 0.5.0 on all nodes; finish the upgrade");
        return true;
    }

    /** Parks a caller until {@link #notifyWaiters} is called for the event. */
    void park(Subject subject, WaiterRegistry.Event event, ReplyTo<? super StreamReply> replyTo) {
        waiters.park(subject, event, replyTo, turn);
    }

    /** Returns whether any caller is waiting for the event. */
    boolean hasWaiters(Subject subject, WaiterRegistry.Event event) {
        return waiters.hasWaiters(subject, event);
    }

    void notifyWaiters(Subject subject, WaiterRegistry.Event event, StreamReply reply) {
        waiters.complete(subject, event, reply, turn);
    }

    /** Queues a command until the subject's current work completes. */
    void enqueue(Subject subject, StreamCommand command, ReplyTo<? super StreamReply> replyTo) {
        waiters.enqueue(subject, command, replyTo, turn);
    }

    /** Logs and starts the next work item for a subject. */
    void begin(Subject subject, Work work) {
        put(new WorkRow(subject, work));
        workflows.start(subject);
    }

    /** Starts or restarts the current step of the subject's stored work. */
    void start(Subject subject) {
        workflows.start(subject);
    }

    boolean isRunning(Subject subject) {
        return workflows.isRunning(subject);
    }

    /** Completes the subject's work. Pending operations resume at the end of this turn. */
    void end(Subject subject) {
        Work work = state.work(subject);
        if (work != null) {
            remove(new WorkRow(subject, work));
        }
        released.add(subject);
    }

    /** Schedules a check for pending operations on the subject at the end of this turn. */
    void release(Subject subject) {
        released.add(subject);
    }
}
