/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.NotInMemory;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The partition's {@link Turn} implementation. Turns never overlap, so a single instance is reused. */
final class PartitionTurn<C, R> implements Turn<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionTurn.class);

    private final Partition<C, R> partition;
    private final @Nullable LayeredState rows;
    private boolean executing;
    private int records;

    /** Whether this turn has produced output, after which the command cannot be re-executed. */
    private boolean hasOutput;

    /** Whether a failure in this turn is fatal to the partition even if nothing was logged. */
    private boolean mustSucceed;

    /** The caller to notify if this turn fails; null if there is none or it is notified by other means. */
    private @Nullable ReplyTo<? super R> caller;

    private long now;

    PartitionTurn(Partition<C, R> partition) {
        this.partition = partition;
        this.rows = partition.rows;
    }

    boolean isExecuting() {
        return executing;
    }

    /** @param deferred the deferral state, or null on the first execution */
    void execute(C command, ReplyTo<? super R> replyTo, @Nullable DeferredCommand deferred) {
        boolean ended = true;
        try {
            enter();
            caller = replyTo;
            setLoadedRows(deferred == null ? null : deferred.rows());
            partition.machine.execute(command, replyTo, this);
        } catch (NotInMemory missing) {
            ended = false;
            defer(missing, command, replyTo, deferred);
        } catch (RuntimeException | Error e) {
            if (records > 0 || mustSucceed) {
                failPartition(e);
            } else {
                // No state was changed, so only this command fails.
                LOG.error(
                        "Partition {} failed to execute {}",
                        partition.name(),
                        command.getClass().getSimpleName(),
                        e);
                failCaller("internal error");
            }
        } finally {
            setLoadedRows(null);
            leave();
        }
        if (deferred != null && ended) {
            completeDeferred(deferred);
        }
    }

    /** Notifies the row loader that a command is no longer waiting for rows. */
    private void completeDeferred(DeferredCommand deferred) {
        ServingContext serving = partition.serving();
        if (serving != null && serving.rowLoader != null) {
            serving.rowLoader.complete(deferred);
        }
    }

    private void failPartition(Throwable cause) {
        LOG.error("Partition {} failed to complete a turn", partition.name(), cause);
        partition.fail(cause);
        failCaller("partition " + partition.name() + " failed");
    }

    private void failCaller(String reason) {
        ReplyTo<? super R> pending = caller;
        if (pending != null) {
            OutputDelivery.deliver(() -> pending.lost(reason));
        }
    }

    private void setLoadedRows(@Nullable LoadedRows loaded) {
        if (rows != null) {
            rows.setLoadedRows(loaded);
        }
    }

    /** Defers a command until the missing rows are loaded. Rows loaded for earlier attempts are kept. */
    private void defer(NotInMemory missing, C command, ReplyTo<? super R> replyTo, @Nullable DeferredCommand before) {
        RowLoader rowLoader = current().rowLoader;
        if (records > 0 || hasOutput || mustSucceed || rows == null || rowLoader == null) {
            failPartition(
                    new IllegalStateException("rows are not in memory, but the command cannot be deferred", missing));
        } else if (before == null) {
            rowLoader.load(missing.reads(), new DeferredCommand(rows.newLoadedRows(), command, replyTo));
        } else {
            rowLoader.loadMore(missing.reads(), before);
        }
    }

    void run(Consumer<Turn<C, R>> body) {
        try {
            enter();
            body.accept(this);
        } catch (RuntimeException | Error e) {
            failPartition(e);
        } finally {
            leave();
        }
    }

    private void enter() {
        executing = true;
        records = 0;
        hasOutput = false;
        mustSucceed = false;
        now = Math.max(now, partition.clock.millis());
    }

    private void leave() {
        executing = false;
        caller = null;
        ServingContext current = partition.serving();
        if (current != null && !partition.isLost()) {
            if (records > 0) {
                current.frames.endBatch();
            }
            current.frames.scheduleFlush();
        }
        records = 0;
    }

    private ServingContext current() {
        ServingContext current = partition.serving();
        if (!executing || current == null) {
            throw new IllegalStateException("turn has already ended");
        }
        return current;
    }

    @Override
    public long now() {
        return now;
    }

    @Override
    public long epoch() {
        return current().log.epoch();
    }

    @Override
    public RandomGenerator random() {
        return partition.random;
    }

    @Override
    public void log(LogRecord record) {
        FrameSender frames = current().frames;
        int size = record.size();
        if (size > Frame.MAX_RECORD_BYTES || record.type() < 1 || record.type() > 127) {
            throw new IllegalStateException(
                    "invalid record type or size: type " + record.type() + ", " + size + " bytes");
        }
        ByteBuf body = frames.append(record, records > 0);
        records++;
        partition.machine.apply(record.type(), body, frames.number(), frames.offsetOf(body));
    }

    @Override
    public void reply(ReplyTo<? super R> replyTo, R reply) {
        replyAfter(current().frames.newest(), replyTo, reply);
    }

    @Override
    public void replyConfirmed(ReplyTo<? super R> replyTo, R reply) {
        replyConfirmed(current().frames.newest(), replyTo, reply);
    }

    @Override
    public void replyConfirmed(long frame, ReplyTo<? super R> replyTo, R reply) {
        if (partition.options.soleOwner()) {
            replyAfter(frame, replyTo, reply);
            return;
        }
        FrameSender frames = current().frames;
        if (frames.isEmpty()) {
            frames.appendEpochMarker(partition.clock.millis());
        }
        replyAfter(frames.number(), replyTo, reply);
    }

    @Override
    public void replyAfter(long frame, ReplyTo<? super R> replyTo, R reply) {
        hasOutput = true;
        current().frames.hold(frame, new OutputDelivery.HeldReply<>(partition.machine, replyTo, reply));
        detachCaller(replyTo);
    }

    /** Exempts the caller from failure notification, because its reply is now handled elsewhere. */
    @SuppressWarnings("ReferenceEquality")
    private void detachCaller(ReplyTo<? super R> replyTo) {
        if (replyTo == caller) {
            caller = null;
        }
    }

    @Override
    public void setCaller(@Nullable ReplyTo<? super R> next) {
        caller = next;
    }

    @Override
    public void mustSucceed() {
        mustSucceed = true;
    }

    @Override
    public void afterCommit(Runnable output) {
        hasOutput = true;
        FrameSender frames = current().frames;
        frames.hold(frames.newest(), new OutputDelivery.HeldAction(output));
    }

    @Override
    public long committedFrame() {
        return current().frames.committed();
    }

    @Override
    public long rebuildFrame() {
        return current().checkpointer.rebuildFrame();
    }

    @Override
    public long reclaimBelow() {
        return Math.max(current().log.reclaimBelow(), partition.finalFlush.dueBelow());
    }

    @Override
    public long localLogBytes() {
        return partition.options.soleOwner() ? Long.MAX_VALUE : partition.cache.tailLimit();
    }

    @Override
    public @Nullable ByteBuf frame(long frame) {
        ByteBuf open = current().frames.view(frame);
        return open != null ? open : partition.cache.get(frame);
    }

    @Override
    public void prefetch(long frame, int bytes) {
        current().loader.prefetch(frame, (int) Math.min(bytes, partition.cache.readLimit() / 2));
    }

    @Override
    public void executeWhenLoaded(long frame, C command, ReplyTo<? super R> replyTo) {
        detachCaller(replyTo);
        current().loader.load(frame, new FrameLoader.Waiter() {
            @Override
            public void onLoaded() {
                partition.submit(command, replyTo);
            }

            @Override
            public void onFailure(String reason) {
                OutputDelivery.deliver(() -> replyTo.lost(reason));
            }
        });
    }

    @Override
    public void executeLater(C command, ReplyTo<? super R> replyTo) {
        detachCaller(replyTo);
        partition.loop.execute(() -> partition.submit(command, replyTo));
    }

    @Override
    public void executeAfterDeferred(C command) {
        RowLoader rowLoader = current().rowLoader;
        if (rowLoader != null) {
            rowLoader.afterDeferred(() -> partition.submit(command, ReplyTo.none()));
        }
    }

    /** A deferred command, which is re-executed once its rows are loaded. */
    final class DeferredCommand extends RowLoader.Deferred {
        private final C command;
        private final ReplyTo<? super R> replyTo;

        DeferredCommand(LoadedRows rows, C command, ReplyTo<? super R> replyTo) {
            super(rows);
            this.command = command;
            this.replyTo = replyTo;
        }

        @Override
        void loaded() {
            if (!partition.isServing()) {
                lost("partition " + partition.name() + " is no longer serving");
            } else if (partition.deferIfBacklogged(command, replyTo, false)) {
                completeDeferred(this);
            } else {
                execute(command, replyTo, this);
            }
        }

        @Override
        void lost(String reason) {
            // The command was deferred before it had any effect.
            OutputDelivery.deliver(() -> replyTo.notExecuted(reason));
        }
    }
}
