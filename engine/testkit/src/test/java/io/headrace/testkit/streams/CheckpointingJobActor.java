/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Accepted;
import io.headrace.engine.streams.api.StreamReply.TransactionsAborted;
import io.headrace.engine.streams.api.StreamReply.TransactionsCommitted;
import io.headrace.testkit.streams.StreamIncarnation.Transaction;
import java.util.ArrayList;
import java.util.List;

/**
 * Simulates a job that prepares several transactions per checkpoint and commits them together. It sometimes crashes
 * with the commit outcome unknown, and then commits the checkpoint again with the same or different transactions.
 */
final class CheckpointingJobActor extends TransactionActor {
    private enum Step {
        OPEN,
        WRITE,
        PREPARE,
        COMMIT,
        CLEAN
    }

    private final String owner;
    private Step step = Step.OPEN;
    private long checkpoint = 1;

    /** Transactions prepared for the current checkpoint. */
    private List<Transaction> prepared = new ArrayList<>();

    /** Transactions prepared for the current checkpoint before a crash. */
    private List<Transaction> preparedBeforeCrash = new ArrayList<>();

    CheckpointingJobActor(StreamsEnvironment world, SimulatedStreamHandle handle, int maxIntervalMicros) {
        super(world, handle, maxIntervalMicros);
        this.owner = "job" + world.nextWriter();
    }

    @Override
    boolean isIdle() {
        return step == Step.OPEN && prepared.isEmpty() && preparedBeforeCrash.isEmpty();
    }

    @Override
    void proceed() {
        StreamIncarnation current = incarnation;
        Transaction t = transaction;
        if (current != null && current.deleted) {
            startNextCheckpoint();
        }
        switch (step) {
            case OPEN -> open();
            case WRITE -> {
                if (t != null) {
                    write(t);
                }
            }
            case PREPARE -> {
                if (t != null) {
                    prepare(t);
                }
            }
            case COMMIT -> commit();
            case CLEAN -> abortRemaining();
        }
    }

    /** Starts the next checkpoint. */
    private void startNextCheckpoint() {
        incarnation = null;
        prepared = new ArrayList<>();
        preparedBeforeCrash = new ArrayList<>();
        checkpoint++;
        step = Step.OPEN;
    }

    private void open() {
        StreamIncarnation open = handle.active();
        if (open != null && !world.isFinishing()) {
            open(open);
        } else if (!isIdle()) {
            if (prepared.isEmpty()) {
                restorePrepared();
            }
            step = Step.COMMIT;
        }
    }

    /** Reuses the transactions prepared before the crash. */
    private void restorePrepared() {
        prepared = preparedBeforeCrash;
        preparedBeforeCrash = new ArrayList<>();
    }

    @Override
    void onOpened() {
        step = Step.WRITE;
    }

    @Override
    void onAllWritten() {
        step = Step.PREPARE;
    }

    @Override
    void onAborted() {
        step = Step.OPEN;
    }

    private void prepare(Transaction t) {
        request(
                new StreamCommand.PrepareTransaction(
                        handle.name, t.id, new Preparation(owner, checkpoint), owner, checkpoint),
                reply -> {
                    if (reply == Accepted.INSTANCE) {
                        prepared.add(t);
                        step = world.random.nextBoolean() ? Step.COMMIT : Step.OPEN;
                    } else {
                        // The lease has expired, or the stream is being sealed.
                        t.committed = false;
                        step = Step.OPEN;
                    }
                });
    }

    private void commit() {
        boolean crashes = preparedBeforeCrash.isEmpty() && !world.isFinishing() && world.random.nextInt(3) == 0;
        if (crashes && world.random.nextBoolean()) {
            crash();
            return;
        }
        List<Transaction> batch = prepared;
        batch.forEach(t -> t.commitSent = Math.min(t.commitSent, world.simulation.micros()));
        request(
                new StreamCommand.CommitTransactions(
                        handle.name, batch.stream().map(t -> t.id).toList(), new Preparation(owner, checkpoint)),
                reply -> {
                    if (crashes) {
                        crash();
                    } else {
                        onCommitReply(batch, reply);
                    }
                });
    }

    private void crash() {
        preparedBeforeCrash = prepared;
        prepared = new ArrayList<>();
        step = Step.OPEN;
        if (world.random.nextBoolean()) {
            restorePrepared();
            step = Step.COMMIT;
        }
    }

    private void onCommitReply(List<Transaction> batch, StreamReply reply) {
        StreamIncarnation current = incarnation;
        if (current == null || current.deleted) {
            return;
        }
        if (!(reply instanceof TransactionsCommitted result)
                || (!result.committed() && preparedBeforeCrash.isEmpty())) {
            throw world.simulation.violation("unexpected commit reply for checkpoint " + checkpoint + " of " + owner
                    + " in " + handle.name + ": " + reply);
        }
        for (Transaction t : batch) {
            t.committed = result.committed();
            t.commitAcked = result.committed() ? world.simulation.micros() : t.commitAcked;
        }
        preparedBeforeCrash.forEach(t -> t.committed = !result.committed());
        step = Step.CLEAN;
    }

    /** Aborts the checkpoint's remaining transactions. */
    private void abortRemaining() {
        request(new StreamCommand.AbortTransactions(handle.name, owner), reply -> {
            if (!(reply instanceof TransactionsAborted aborted) || aborted.remaining() == 0) {
                startNextCheckpoint();
            }
        });
    }
}
