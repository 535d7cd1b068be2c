/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Accepted;
import io.headrace.engine.streams.api.StreamReply.TransactionsAborted;
import io.headrace.engine.streams.api.StreamReply.TransactionsCommitted;
import io.headrace.testkit.streams.StreamLife.Transaction;
import java.util.ArrayList;
import java.util.List;

/**
 * Simulates a job that prepares several transactions per checkpoint and commits them together. It sometimes crashes
 * with the commit outcome unknown, and then commits the checkpoint again with the same or different transactions.
 */
final class StreamJob extends TransactionActor {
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
    private List<Transaction> former = new ArrayList<>();

    StreamJob(StreamsWorld world, StreamCast cast, int paceMicros) {
        super(world, cast, paceMicros);
        this.owner = "job" + world.nextWriter();
    }

    @Override
    boolean isIdle() {
        return step == Step.OPEN && prepared.isEmpty() && former.isEmpty();
    }

    @Override
    void proceed() {
        StreamLife now = life;
        Transaction t = transaction;
        if (now != null && now.deleted) {
            begin();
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
            case CLEAN -> clean();
        }
    }

    /** Starts the next checkpoint. */
    private void begin() {
        life = null;
        prepared = new ArrayList<>();
        former = new ArrayList<>();
        checkpoint++;
        step = Step.OPEN;
    }

    private void open() {
        StreamLife open = cast.open();
        if (open != null && !world.isFinishing()) {
            open(open);
        } else if (!isIdle()) {
            if (prepared.isEmpty()) {
                repeat();
            }
            step = Step.COMMIT;
        }
    }

    /** Reuses the transactions prepared before the crash. */
    private void repeat() {
        prepared = former;
        former = new ArrayList<>();
    }

    @Override
    void isOpened() {
        step = Step.WRITE;
    }

    @Override
    void allWritten() {
        step = Step.PREPARE;
    }

    @Override
    void isAborted() {
        step = Step.OPEN;
    }

    private void prepare(Transaction t) {
        ask(
                new StreamCommand.PrepareTransaction(
                        cast.name, t.id, new Preparation(owner, checkpoint), owner, checkpoint),
                reply -> {
                    if (reply == Accepted.INSTANCE) {
                        prepared.add(t);
                        step = world.random.nextBoolean() ? Step.COMMIT : Step.OPEN;
                    } else {
                        // The lease has expired, or the stream is being sealed.
                        t.in = false;
                        step = Step.OPEN;
                    }
                });
    }

    private void commit() {
        boolean crashes = former.isEmpty() && !world.isFinishing() && world.random.nextInt(3) == 0;
        if (crashes && world.random.nextBoolean()) {
            crash();
            return;
        }
        List<Transaction> mine = prepared;
        mine.forEach(t -> t.commitSent = Math.min(t.commitSent, world.simulation.micros()));
        ask(
                new StreamCommand.CommitTransactions(
                        cast.name, mine.stream().map(t -> t.id).toList(), new Preparation(owner, checkpoint)),
                reply -> {
                    if (crashes) {
                        crash();
                    } else {
                        committed(mine, reply);
                    }
                });
    }

    private void crash() {
        former = prepared;
        prepared = new ArrayList<>();
        step = Step.OPEN;
        if (world.random.nextBoolean()) {
            repeat();
            step = Step.COMMIT;
        }
    }

    private void committed(List<Transaction> mine, StreamReply reply) {
        StreamLife now = life;
        if (now == null || now.deleted) {
            return;
        }
        if (!(reply instanceof TransactionsCommitted these) || (!these.committed() && former.isEmpty())) {
            throw world.simulation.violation("unexpected commit reply for checkpoint " + checkpoint + " of " + owner
                    + " in " + cast.name + ": " + reply);
        }
        for (Transaction t : mine) {
            t.in = these.committed();
            t.commitTold = these.committed() ? world.simulation.micros() : t.commitTold;
        }
        former.forEach(t -> t.in = !these.committed());
        step = Step.CLEAN;
    }

    /** Aborts the checkpoint's remaining transactions. */
    private void clean() {
        ask(new StreamCommand.AbortTransactions(cast.name, owner), reply -> {
            if (!(reply instanceof TransactionsAborted aborted) || aborted.left() == 0) {
                begin();
            }
        });
    }
}
