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

    private final int lingering;
    private Step step = Step.OPEN;
    private int patience;

    /** @param lingering the maximum number of steps to wait before ending a transaction */
    StreamTransactor(StreamsWorld world, StreamCast cast, int paceMicros, int lingering) {
        super(world, cast, paceMicros);
        this.lingering = lingering;
    }

    @Override
    boolean isIdle() {
        return step == Step.OPEN;
    }

    @Override
    void proceed() {
        StreamLife now = life;
        StreamLife.Transaction t = transaction;
        if (step == Step.OPEN || now == null || t == null) {
            StreamLife open = cast.open();
            if (open != null && !world.isFinishing()) {
                open(open);
            }
        } else if (now.deleted) {
            step = Step.OPEN;
        } else {
            switch (step) {
                case OPEN -> {}
                case WRITE -> write(t);
                case LINGER -> linger(t);
                case COMMIT -> commit(now, t);
                case ABORT -> abort(now, t);
                case WATCH -> watch(now, t);
            }
        }
    }

    @Override
    void isOpened() {
        patience = world.random.nextInt(1 + lingering);
        step = Step.WRITE;
    }

    @Override
    void allWritten() {
        step = Step.LINGER;
    }

    @Override
    void isAborted() {
        step = Step.WATCH;
    }

    private void linger(StreamLife.Transaction t) {
        if (patience-- > 0 && !world.isFinishing()) {
            if (world.random.nextInt(4) == 0) {
                ask(new StreamCommand.PingTransaction(cast.name, t.id, MIN_LEASE_MILLIS), reply -> {});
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
                t.in = false;
            }
        }
    }

    private void commit(StreamLife now, StreamLife.Transaction t) {
        ask(new StreamCommand.CommitTransaction(cast.name, t.id, "w" + t.writer, 1), reply -> {
            if (reply == TransactionStatus.SUCCESS) {
                t.in = true;
                t.commitTold = Math.min(t.commitTold, world.simulation.micros());
                step = world.random.nextInt(4) == 0 ? Step.COMMIT : Step.WATCH;
            } else if (Boolean.TRUE.equals(t.in) && !now.deleted) {
                throw world.simulation.violation("unexpected reply to a repeated commit: " + reply);
            } else {
                t.in = false;
                step = Step.WATCH;
            }
        });
    }

    private void abort(StreamLife now, StreamLife.Transaction t) {
        ask(new StreamCommand.AbortTransaction(cast.name, t.id), reply -> {
            if (reply != TransactionStatus.SUCCESS && !now.deleted) {
                throw world.simulation.violation("unexpected reply to an abort: " + reply);
            }
            t.in = false;
            step = Step.WATCH;
        });
    }

    /** Polls until the transaction completes, and verifies the outcome. */
    private void watch(StreamLife now, StreamLife.Transaction t) {
        ask(new StreamCommand.GetTransactionState(cast.name, t.id), reply -> {
            TransactionState state = (TransactionState) reply;
            boolean committed = state == TransactionState.COMMITTING || state == TransactionState.COMMITTED;
            boolean aborted = state == TransactionState.ABORTING || state == TransactionState.ABORTED;
            if (!now.deleted && !(Boolean.TRUE.equals(t.in) ? committed : aborted)) {
                throw world.simulation.violation("transaction " + t.id + " of " + cast.name + " is " + state
                        + ", expected " + (Boolean.TRUE.equals(t.in) ? "committed" : "aborted"));
            }
            if (now.deleted || state == TransactionState.COMMITTED || state == TransactionState.ABORTED) {
                step = Step.OPEN;
            }
        });
    }
}
