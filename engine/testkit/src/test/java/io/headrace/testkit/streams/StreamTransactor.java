/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamReply.TransactionStatus;

/** Opens a transaction, writes to it, waits, and then commits, aborts or abandons it. */
final class StreamTransactor extends TransactionActor {
    private enum Step {
        OPEN,
        WRITE,
        LINGER,
        COMMIT,
        ABORT,
        WATCH
    }

    private final int maxLingerSteps;
    private Step step = Step.OPEN;
    private int remainingLingerSteps;

    /** @param maxLingerSteps the maximum number of steps to wait before ending a transaction */
    StreamTransactor(
            StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros, int maxLingerSteps) {
        super(world, handle, maxIntervalMicros);
        this.maxLingerSteps = maxLingerSteps;
    }

    @Override
    boolean isIdle() {
        return step == Step.OPEN;
    }

    @Override
    void proceed() {
        StreamIncarnation current = incarnation;
        StreamIncarnation.Transaction t = transaction;
        if (step == Step.OPEN || current == null || t == null) {
            StreamIncarnation open = handle.active();
            if (open != null && !world.isFinishing()) {
                open(open);
            }
        } else if (current.deleted) {
            step = Step.OPEN;
        } else {
            switch (step) {
                case OPEN -> {}
                case WRITE -> write(t);
                case LINGER -> linger(t);
                case COMMIT -> commit(current, t);
                case ABORT -> abort(current, t);
                case WATCH -> watch(current, t);
            }
        }
    }

    @Override
    void onOpened() {
        remainingLingerSteps = world.random.nextInt(1 + maxLingerSteps);
        step = Step.WRITE;
    }

    @Override
    void onAllWritten() {
        step = Step.LINGER;
    }

    @Override
    void onAborted() {
        step = Step.WATCH;
    }

    private void linger(StreamIncarnation.Transaction t) {
        if (remainingLingerSteps-- > 0 && !world.isFinishing()) {
            if (world.random.nextInt(4) == 0) {
                request(new StreamCommand.PingTransaction(handle.name, t.id, MIN_LEASE_MILLIS), reply -> {});
            }
            return;
        }
        int end = world.random.nextInt(20);
        if (end < 15) {
            t.commitSent = world.simulation.micros();
            step = Step.COMMIT;
        } else {
            // Abort or abandon the transaction; either way, its events must never become visible.
            step = end < 18 ? Step.ABORT : Step.OPEN;
            if (step == Step.OPEN) {
                t.committed = false;
            }
        }
    }

    private void commit(StreamIncarnation current, StreamIncarnation.Transaction t) {
        request(new StreamCommand.CommitTransaction(handle.name, t.id, "w" + t.writer, 1), reply -> {
            if (reply == TransactionStatus.SUCCESS) {
                t.committed = true;
                t.commitAcked = Math.min(t.commitAcked, world.simulation.micros());
                step = world.random.nextInt(4) == 0 ? Step.COMMIT : Step.WATCH;
            } else if (Boolean.TRUE.equals(t.committed) && !current.deleted) {
                throw world.simulation.violation("unexpected reply to a repeated commit: " + reply);
            } else {
                t.committed = false;
                step = Step.WATCH;
            }
        });
    }

    private void abort(StreamIncarnation current, StreamIncarnation.Transaction t) {
        request(new StreamCommand.AbortTransaction(handle.name, t.id), reply -> {
            if (reply != TransactionStatus.SUCCESS && !current.deleted) {
                throw world.simulation.violation("unexpected reply to an abort: " + reply);
            }
            t.committed = false;
            step = Step.WATCH;
        });
    }

    /** Polls until the transaction completes, and verifies the outcome. */
    private void watch(StreamIncarnation current, StreamIncarnation.Transaction t) {
        request(new StreamCommand.GetTransactionState(handle.name, t.id), reply -> {
            TransactionState state = (TransactionState) reply;
            boolean committed = state == TransactionState.COMMITTING || state == TransactionState.COMMITTED;
            boolean aborted = state == TransactionState.ABORTING || state == TransactionState.ABORTED;
            if (!current.deleted && !(Boolean.TRUE.equals(t.committed) ? committed : aborted)) {
                throw world.simulation.violation("transaction " + t.id + " of " + handle.name + " is " + state
                        + ", expected " + (Boolean.TRUE.equals(t.committed) ? "committed" : "aborted"));
            }
            if (current.deleted || state == TransactionState.COMMITTED || state == TransactionState.ABORTED) {
                step = Step.OPEN;
            }
        });
    }
}
