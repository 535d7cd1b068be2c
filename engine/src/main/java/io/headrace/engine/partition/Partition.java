/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.CheckpointStore;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.state.LayeredState;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link StateMachine} over a fenced log.
 *
 * <p>Each command executes immediately against the latest state. Its records are written to the open frame and applied
 * from there, and its reply is held until that frame is committed ({@link FrameSender}). If the log fails, the
 * partition is dropped along with all pending replies, and the next owner recovers from the log.
 *
 * <p>All methods must be called on the event loop passed to the constructor.
 */
public final class Partition<C, R> {
    static final int READ_AHEAD_BYTES = 1 << 20;
    private static final int RECOVERY_READ_BYTES = 4 << 20;
    private static final Logger LOG = LoggerFactory.getLogger(Partition.class);

    /** Lifecycle phases, in order. {@code LOST} can follow any phase. */
    private enum Phase {
        NEW,
        RECOVERING,
        SERVING,
        CLOSING,
        LOST
    }

    private final String name;
    final StateMachine<C, R> machine;
    private final LogStore logs;
    private final CheckpointStore checkpoints;
    final Loop loop;
    final Clock clock;
    final RandomGenerator random;
    final PartitionOptions options;
    final FinalFlushTracker finalFlush = new FinalFlushTracker();
    private final PartitionListener listener;
    final FrameCache cache;
    final @Nullable LayeredState rows;
    private final PartitionTurn<C, R> turn;

    private Phase phase = Phase.NEW;
    private @Nullable ServingContext serving;

    /** Cancels the recovery in progress; null if there is none. */
    private @Nullable Runnable stopRecovery;

    private @Nullable Runnable closed;
    private long startMillis;

    public Partition(
            String name,
            StateMachine<C, R> machine,
            LogStore logs,
            CheckpointStore checkpoints,
            Loop loop,
            Clock clock,
            RandomGenerator random,
            PartitionOptions options,
            PartitionListener listener) {
        this.name = name;
        this.machine = machine;
        this.logs = logs;
        this.checkpoints = checkpoints;
        this.loop = loop;
        this.clock = clock;
        this.random = random;
        this.options = options;
        this.listener = listener;
        this.rows = machine.rows();
        this.cache = new FrameCache(
                PooledByteBufAllocator.DEFAULT,
                options.budgets().tailCache().newShare(options.tailCacheBytes()),
                options.budgets().readCache().newShare(options.readCacheBytes()));
        this.turn = new PartitionTurn<>(this);
    }

    public String name() {
        return name;
    }

    /** Takes over the log and recovers the state. The outcome is reported to the listener. */
    public void start() {
        assertInLoop();
        if (phase != Phase.NEW) {
            throw new IllegalStateException("partition " + name + " has already been started");
        }
        phase = Phase.RECOVERING;
        startMillis = clock.millis();
        logs.open(name, loop, () -> phase == Phase.RECOVERING, Callback.of(this::recover, this::fail));
    }

    /** Executes a command, or calls {@link ReplyTo#notExecuted} if the partition is not serving. */
    public void submit(C command, ReplyTo<? super R> replyTo) {
        assertInLoop();
        if (turn.isExecuting()) {
            // Reentrant call from an output released by the current turn: execute the command in a separate turn.
            loop.execute(() -> submit(command, replyTo));
        } else if (!deferIfBacklogged(command, replyTo, true)) {
            execute(command, replyTo);
        }
    }

    private void execute(C command, ReplyTo<? super R> replyTo) {
        if (phase == Phase.SERVING) {
            turn.execute(command, replyTo, null);
        } else {
            String reason = name + " is " + phase.name().toLowerCase(Locale.ROOT);
            OutputDelivery.deliver(() -> replyTo.notExecuted(reason));
        }
    }

    /**
     * Defers the command if local disk writes are backlogged; see {@link RowBackPressure}.
     *
     * @param isNew true if the command has not been deferred before
     */
    boolean deferIfBacklogged(C command, ReplyTo<? super R> replyTo, boolean isNew) {
        ServingContext current = serving;
        if (!machine.changesManyRows(command)
                || !isServing()
                || current == null
                || !current.backPressure.mustWait(isNew)) {
            return false;
        }
        current.backPressure.defer(() -> execute(command, replyTo), replyTo, isNew);
        return true;
    }

    /** Drives timeouts and background work. Should be called about ten times per second. */
    public void tick() {
        assertInLoop();
        if (phase == Phase.SERVING) {
            turn.run(machine::tick);
        }
        ServingContext current = serving;
        if (phase == Phase.SERVING && current != null) {
            cache.tick(current.frames.committed(), !current.frames.isEmpty());
            current.checkpointer.tick();
            current.backPressure.resume();
            Throwable failure = current.log.failure();
            if (failure != null) {
                fail(failure);
            }
        }
    }

    /**
     * Prepares for {@link #close} while still serving, to shorten the next owner's replay. Must not be called again
     * before the callback has run.
     *
     * @param requireCheckpoint whether the caller closes the partition only if the drain succeeds. If set, a checkpoint is always
     *     taken, to verify that the storage is available
     * @param drained always called. With {@code requireCheckpoint}, false means that the partition is serving but cannot store a
     *     checkpoint. The next owner could not read one either, so the partition should not be moved
     */
    public void drain(boolean requireCheckpoint, Consumer<Boolean> drained) {
        assertInLoop();
        ServingContext current = serving;
        if (phase != Phase.SERVING || current == null) {
            drained.accept(true);
        } else {
            current.checkpointer.drain(requireCheckpoint, drained);
        }
    }

    /**
     * Stops accepting commands, waits for in-flight frames and closes the log. Takes a checkpoint first if the replay
     * backlog is large, unless {@link #drain} was called.
     */
    public void close(Runnable whenClosed) {
        assertInLoop();
        ServingContext current = serving;
        if (phase != Phase.SERVING || current == null) {
            drop(name + " is closed");
            whenClosed.run();
            return;
        }
        phase = Phase.CLOSING;
        closed = whenClosed;
        current.checkpointer.prepareClose(() -> {
            if (phase == Phase.CLOSING) {
                drop(name + " is closed");
                whenClosed.run();
            }
        });
    }

    /**
     * Moves the data that was logged before the first call out of the log, without the usual delay. After a
     * {@link #drain}, a rebuild then loses none of it. A stopping server polls this method.
     *
     * @return true if that is complete, or if the partition is not serving
     */
    public boolean flush() {
        assertInLoop();
        ServingContext current = serving;
        return phase != Phase.SERVING || current == null || finalFlush.poll(current.frames, machine.oldestFrame());
    }

    /** Runs the callback once another frame is committed, which proves that there is no newer owner. Never runs it otherwise. */
    public void confirmOwnership(Runnable confirmed) {
        assertInLoop();
        ServingContext current = serving;
        if (phase == Phase.SERVING && current != null) {
            turn.run(t -> {
                current.frames.appendEpochMarker(clock.millis());
                t.afterCommit(confirmed);
            });
        }
    }

    /** Drops the partition immediately, as in a crash. */
    public void abort(String reason) {
        assertInLoop();
        drop(reason);
    }

    /** Returns the number of the last committed frame, or 0 before recovery. */
    public long committedFrame() {
        return serving == null ? 0 : serving.frames.committed();
    }

    /** Returns the number of replies and other outputs waiting for a commit. */
    public int heldOutputs() {
        return serving == null ? 0 : serving.frames.heldOutputs();
    }

    /** Returns the memory held by the frame caches, in bytes. */
    public long cacheBytes() {
        return cache.bytes();
    }

    /** Returns the bytes that this owner has read back from the log since recovery, for flushes and for readers. */
    public long readBackBytes() {
        return cache.loadedBytes();
    }

    /** See {@link StateMachine#heapUsage}. */
    public double heapUsage() {
        return machine.heapUsage();
    }

    /**
     * Returns an operator-facing description of the last checkpoint's failure, or an empty string if it succeeded. The
     * log grows until a checkpoint succeeds.
     */
    public String checkpointProblem() {
        return serving == null ? "" : serving.checkpointer.failureMessage();
    }

    private void recover(PartitionLog log) {
        if (phase != Phase.RECOVERING) {
            log.close();
            return;
        }
        PartitionCheckpoints store = checkpoints.open(name, log.epoch(), loop);
        PartitionRecovery recovery = new PartitionRecovery(name, machine, log, store, options, RECOVERY_READ_BYTES);
        stopRecovery = () -> {
            log.close();
            store.close();
            recovery.close();
        };
        recovery.run(Callback.of(recovered -> serve(log, store, recovered), this::fail));
    }

    private void serve(PartitionLog log, PartitionCheckpoints store, PartitionRecovery.Result recovered) {
        stopRecovery = null;
        ServingContext current = new ServingContext(this, log, store, recovered);
        serving = current;
        phase = Phase.SERVING;
        LOG.info(
                "Partition {} is serving in epoch {} after {} ms, starting at frame {}",
                name,
                log.epoch(),
                clock.millis() - startMillis,
                log.nextFrame());
        turn.run(t -> {
            current.begin();
            machine.recovered(t);
        });
        if (phase == Phase.SERVING) {
            listener.serving();
        }
    }

    /** Returns the components used while serving, or null before recovery has completed. */
    @Nullable
    ServingContext serving() {
        return serving;
    }

    boolean isServing() {
        return phase == Phase.SERVING;
    }

    boolean isLost() {
        return phase == Phase.LOST;
    }

    /** Drops the partition after an error that may not affect the next owner. */
    void fail(Throwable cause) {
        if (phase == Phase.LOST) {
            return;
        }
        boolean wasClosing = phase == Phase.CLOSING;
        LOG.debug("Partition {} failed", name, cause);
        drop("partition " + name + " failed");
        Runnable whenClosed = closed;
        if (wasClosing && whenClosed != null) {
            whenClosed.run();
        } else {
            listener.onFailure(cause);
        }
    }

    private void drop(String reason) {
        if (phase == Phase.LOST) {
            return;
        }
        phase = Phase.LOST;
        // A callback invoked by the state machine may throw. That must not prevent cleanup or notification of the
        // listener.
        OutputDelivery.deliver(() -> machine.lost(reason));
        Runnable stop = stopRecovery;
        if (stop != null) {
            stop.run();
        }
        ServingContext current = serving;
        if (current != null) {
            current.drop(reason);
        }
        cache.release();
    }

    private void assertInLoop() {
        if (!loop.inLoop()) {
            throw new IllegalStateException(
                    "partition " + name + " must be called on its event loop, but was called from "
                            + Thread.currentThread().getName());
        }
    }
}
