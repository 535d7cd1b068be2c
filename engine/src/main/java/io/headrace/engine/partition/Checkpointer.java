/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.state.LayeredState;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes checkpoints of a serving partition, one at a time, and lets the log be truncated behind them.
 *
 * <ol>
 *   <li>Bring rows up to date, a few in each turn, until few are left.
 *   <li>Seal the open frame, write the snapshot down and freeze the changed rows, all in one turn: the checkpoint ends
 *       with that frame.
 *   <li>Write the changed rows into the base.
 *   <li>Store the snapshot and the base. If that or the step before fails, the former checkpoints stay and another attempt
 *       is made later.
 *   <li>Once the log has committed the frame, publish the checkpoint beside the one before. If that fails, the partition is
 *       lost: another owner may have taken over.
 *   <li>Delete the files that neither of the two needs, and truncate the log below what the older one needs.
 * </ol>
 *
 * <p>While no checkpoint can be taken, changed rows are still written to the base when there are too many of them. That
 * bounds the memory that they take.
 */
final class Checkpointer {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

    /** Time between two attempts after one has failed. */
    private static final long RETRY_MILLIS = 10_000;

    /**
     * A checkpoint that recovery may begin with.
     *
     * @param oldestFrame the oldest frame of the log that recovery from this checkpoint needs. It follows from the state at
     *     the checkpoint, not from a later one: later changes may not be committed, and after a crash the restored state
     *     would refer to frames that are gone
     */
    record Restorable(Checkpoint checkpoint, long oldestFrame) {}

    private final String name;
    private final StateMachine<?, ?> machine;
    private final @Nullable RowWriter rows;
    private final PartitionLog log;
    private final PartitionCheckpoints store;
    private final Clock clock;
    private final Loop loop;
    private final LongSupplier sealOpenFrame;
    private final Consumer<Throwable> lose;
    private final CheckpointPolicy policy;
    private final HandOver handOver = new HandOver();
    private final Backoff backoff = new Backoff(RETRY_MILLIS, RETRY_MILLIS);

    /** The checkpoint that is being written down and stored. */
    private @Nullable CheckpointRun run;

    /** The checkpoint that is stored and waits for its frame to be committed. */
    private @Nullable Restorable stored;

    /** Whether a checkpoint is being published, or the log truncated behind it. */
    private boolean publishing;

    private @Nullable Restorable newest;
    private long committed;

    /** Why the last attempt has failed; null if it has not. */
    private @Nullable Throwable failure;

    private boolean closed;

    /** @param recovered what the state was recovered from */
    Checkpointer(
            String name,
            StateMachine<?, ?> machine,
            PartitionLog log,
            PartitionCheckpoints store,
            Clock clock,
            PartitionOptions options,
            Recovery.Recovered recovered,
            Loop loop,
            LongSupplier sealOpenFrame,
            Consumer<Throwable> lose) {
        this.name = name;
        this.machine = machine;
        LayeredState layers = machine.rows();
        this.rows =
                layers == null ? null : new RowWriter(name, layers, store, options.checkpointRowBytes(), clock, lose);
        this.log = log;
        this.store = store;
        this.clock = clock;
        this.loop = loop;
        this.sealOpenFrame = sealOpenFrame;
        this.lose = lose;
        this.policy = new CheckpointPolicy(name, log, clock, options, recovered);
        this.newest = recovered.from();
        this.committed = log.nextFrame() - 1;
    }

    /** A frame of {@code length} bytes went to the log. */
    void logged(int length) {
        policy.logged(length);
    }

    void committed(long frame) {
        committed = frame;
        publishWhenCommitted();
        goOn();
    }

    void tick() {
        policy.tick();
        if (rows != null) {
            rows.tick();
        }
        if (closed || isWritingRows()) {
            return;
        }
        boolean isPreparing = run != null && run.isPreparing();
        if (isIdle() && !backoff.isResting(clock.millis()) && isDue()) {
            begin();
        } else if (rows != null && !isPreparing && rows.isDue()) {
            rows.write(this::goOn, cause -> goOn());
        }
    }

    /** As {@link RowWriter#isBehind}. */
    boolean areRowsBehind() {
        return rows != null && rows.isBehind();
    }

    private boolean isWritingRows() {
        return rows != null && rows.isWriting();
    }

    /** Whether no checkpoint is being taken. */
    private boolean isIdle() {
        return run == null && stored == null && !publishing;
    }

    private boolean isDue() {
        return policy.isDue()
                || store.isCorrupt()
                || (rows != null && rows.isDue())
                || (log.isShortOfSpace() && policy.freesSpace(CheckpointRun.oldestFrame(machine, committed)))
                || (policy.isQuiet() && policy.isTruncationWorthIt(CheckpointRun.oldestFrame(machine, committed)));
    }

    private void begin() {
        CheckpointRun next = new CheckpointRun(machine, rows, store, loop, sealOpenFrame, new CheckpointRun.Listener() {
            @Override
            public void taken(int snapshotBytes) {
                policy.taken(snapshotBytes);
            }

            @Override
            public void stored(Restorable checkpoint) {
                run = null;
                stored = checkpoint;
                publishWhenCommitted();
            }

            @Override
            public void failed(Throwable cause) {
                run = null;
                retryLater(cause);
            }

            @Override
            public void lost(Throwable cause) {
                lose.accept(cause);
            }
        });
        run = next;
        next.prepare();
    }

    private void retryLater(Throwable cause) {
        LOG.warn("{} could not take a checkpoint, will try again: {}", name, cause.toString());
        failure = cause;
        backoff.failed(clock.millis());
        policy.demand();
        handOver.checkpointFailed();
        goOn();
    }

    private void publishWhenCommitted() {
        Restorable ready = stored;
        if (ready != null && ready.checkpoint().frame() <= committed) {
            publishing = true;
            stored = null;
            List<Checkpoint> kept =
                    newest == null ? List.of(ready.checkpoint()) : List.of(ready.checkpoint(), newest.checkpoint());
            List<Checkpoint> dropped =
                    log.checkpoints().stream().filter(c -> !kept.contains(c)).toList();
            log.publish(kept, Callback.of(done -> published(ready, kept, dropped), lose));
        }
    }

    private void published(Restorable checkpoint, List<Checkpoint> kept, List<Checkpoint> dropped) {
        Restorable older = newest;
        newest = checkpoint;
        failure = null;
        backoff.succeeded();
        store.published(kept, dropped);
        // While there is no older checkpoint, the log from its beginning stands in for it.
        if (older == null || older.oldestFrame() <= log.firstFrame()) {
            end();
        } else {
            log.truncate(older.oldestFrame(), Callback.of(done -> end(), lose));
        }
    }

    private void end() {
        publishing = false;
        goOn();
    }

    /**
     * Prepares a hand-over while the partition serves: takes a checkpoint, and another one if much was logged meanwhile.
     *
     * @param mayStay whether to take a checkpoint in any case, to find out whether the next owner can use the storage
     * @param drained told whether there is a new checkpoint. Also true if only this machine's disk prevents one, or if the
     *     partition is lost, because nobody is served then
     */
    void drain(boolean mayStay, Consumer<Boolean> drained) {
        handOver.beginDrain(newest, drained);
        // A node that stops leaves a current checkpoint, so that long-term storage alone suffices for a rebuild.
        if (mayStay || policy.hasChanges()) {
            policy.demand();
        }
        goOn();
    }

    /**
     * Called when nothing more will be logged. Takes a checkpoint if much is left to replay and no hand-over was prepared.
     * Calls {@code done} when everything is committed, but not if the partition is lost.
     */
    void last(Runnable done) {
        handOver.beginClose(done);
        goOn();
    }

    /** Goes on with the hand-over, if somebody waits for one: takes a checkpoint if that is worth it, and ends it if not. */
    private void goOn() {
        boolean isAwaited = handOver.isDraining() || handOver.isClosing();
        if (closed || !isAwaited || !isIdle() || isWritingRows()) {
            return;
        }
        if (handOver.mayTakeCheckpoint() && policy.isHandOverWorthIt()) {
            handOver.checkpointBegun();
            begin();
        } else if (handOver.isDraining()) {
            handOver.endDrain(newest, isDiskAtFault());
            // The partition may be closing already.
            goOn();
        } else if (sealOpenFrame.getAsLong() <= committed) {
            handOver.endClose();
        }
    }

    /** Why the last checkpoint failed, as text for operators; empty if it did not. */
    String problem() {
        return failure == null ? "" : String.valueOf(failure.getMessage());
    }

    /** Whether this machine's own disk prevents checkpoints: an owner on another machine may be able to store one. */
    private boolean isDiskAtFault() {
        return failure instanceof LogException e && e.kind() == LogException.Kind.LOCAL;
    }

    /** Abandons the checkpoint that is under way, because the partition is gone. */
    void close() {
        closed = true;
        if (run != null) {
            run.close();
        }
        store.close();
        handOver.endDrain(newest, true);
    }
}
