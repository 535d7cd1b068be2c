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
 * Takes checkpoints of a serving partition, one at a time, and truncates the log afterwards.
 *
 * <ol>
 *   <li>Update rows incrementally over several turns, until only a few remain.
 *   <li>In a single turn, seal the open frame, serialize the snapshot and freeze the changed rows. The checkpoint ends
 *       with that frame.
 *   <li>Write the changed rows to the base.
 *   <li>Store the snapshot and the base. If this or the previous step fails, keep the existing checkpoints and retry
 *       later.
 *   <li>Once the frame is committed, publish the checkpoint together with the previous one. A failure here is fatal to
 *       the partition, because another owner may have taken over.
 *   <li>Delete files that neither checkpoint references, and truncate the log to the oldest frame that the older
 *       checkpoint needs.
 * </ol>
 *
 * <p>To bound memory usage while checkpoints are failing, changed rows are still written to the base when they exceed
 * their size limit.
 */
final class Checkpointer {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpointer.class);

    /** Retry delay after a failed checkpoint. */
    private static final long RETRY_MILLIS = 10_000;

    /**
     * A checkpoint from which recovery can start.
     *
     * @param oldestFrame the oldest frame needed to recover from this checkpoint. It must be derived from the state at
     *     the checkpoint: later changes may be uncommitted, so after a crash the restored state could reference
     *     truncated frames
     */
    record RecoveryPoint(Checkpoint checkpoint, long oldestFrame) {}

    private final String name;
    private final StateMachine<?, ?> machine;
    private final @Nullable RowWriter rows;
    private final PartitionLog log;
    private final PartitionCheckpoints store;
    private final Clock clock;
    private final Loop loop;
    private final LongSupplier sealOpenFrame;
    private final Consumer<Throwable> onFatalError;
    private final CheckpointPolicy policy;
    private final PartitionDrainTracker handover = new PartitionDrainTracker();
    private final Backoff backoff = new Backoff(RETRY_MILLIS, RETRY_MILLIS);

    /** The checkpoint currently being captured and stored. */
    private @Nullable CheckpointRun run;

    /** A stored checkpoint waiting for its frame to be committed. */
    private @Nullable RecoveryPoint stored;

    /** Whether checkpoint publication or the subsequent log truncation is in progress. */
    private boolean publishing;

    private @Nullable RecoveryPoint newest;
    private long committed;

    /** The cause of the last attempt's failure, or null if it succeeded. */
    private @Nullable Throwable failure;

    private boolean isCheckingFiles;
    private boolean closed;

    /** @param recovered the recovery result */
    Checkpointer(
            String name,
            StateMachine<?, ?> machine,
            PartitionLog log,
            PartitionCheckpoints store,
            Clock clock,
            PartitionOptions options,
            PartitionRecovery.Result recovered,
            Loop loop,
            LongSupplier sealOpenFrame,
            Consumer<Throwable> onFatalError) {
        this.name = name;
        this.machine = machine;
        LayeredState layers = machine.rows();
        this.rows = layers == null ? null : new RowWriter(name, layers, store, options, clock, onFatalError);
        this.log = log;
        this.store = store;
        this.clock = clock;
        this.loop = loop;
        this.sealOpenFrame = sealOpenFrame;
        this.onFatalError = onFatalError;
        this.policy = new CheckpointPolicy(name, log, clock, options, recovered);
        this.newest = recovered.from();
        this.committed = log.nextFrame() - 1;
        List<Checkpoint> published = log.checkpoints();
        if (!published.isEmpty() && (newest == null || !published.get(0).equals(newest.checkpoint()))) {
            // Recovery has used up the fallback.
            policy.requestCheckpoint();
        } else if (published.size() > 1) {
            store.setFallback(published.get(1));
        }
    }

    /** Records that a frame of {@code length} bytes was sent to the log. */
    void onFrameLogged(int length, boolean hasChanges) {
        policy.onFrameLogged(length, hasChanges);
    }

    void onCommitted(long frame) {
        committed = frame;
        publishWhenCommitted();
        advanceHandover();
    }

    void tick() {
        policy.tick();
        if (machine.pollLayoutChange() && rebuildFrame() != Long.MAX_VALUE) {
            policy.onLayoutChanged();
        }
        if (machine.pollCheckpointRequest()) {
            policy.requestCheckpoint();
        }
        if (rows != null) {
            rows.tick();
        }
        if (closed || isWritingRows()) {
            return;
        }
        boolean isPreparing = run != null && run.isPreparing();
        if (isIdle() && !backoff.isBackingOff(clock.millis()) && isDue()) {
            startCheckpoint();
        } else if (rows != null && !isPreparing && rows.isDue()) {
            rows.write(this::advanceHandover, cause -> advanceHandover());
        }
    }

    /** See {@link PartitionCheckpoints#rebuildFrame}. */
    long rebuildFrame() {
        return store.rebuildFrame(log.checkpoints());
    }

    /** See {@link RowWriter#isBacklogHigh}. */
    boolean isRowBacklogHigh() {
        return rows != null && rows.isBacklogHigh();
    }

    private boolean isWritingRows() {
        return rows != null && rows.isWriting();
    }

    /** Returns true if no checkpoint is in progress. */
    private boolean isIdle() {
        return run == null && stored == null && !publishing;
    }

    private boolean isDue() {
        return policy.isDue()
                || store.needsReplacement()
                || (rows != null && rows.isDue())
                || (log.reclaimBelow() > 0 && policy.freesSpace(CheckpointRun.oldestFrame(machine, committed)))
                || (policy.isIdle()
                        && policy.shouldCheckpointForTruncation(CheckpointRun.oldestFrame(machine, committed)));
    }

    private void startCheckpoint() {
        CheckpointRun next = new CheckpointRun(machine, rows, store, loop, sealOpenFrame, new CheckpointRun.Listener() {
            @Override
            public void onSnapshotTaken(int snapshotBytes) {
                policy.onSnapshotTaken(snapshotBytes);
            }

            @Override
            public void onStored(RecoveryPoint checkpoint) {
                run = null;
                stored = checkpoint;
                publishWhenCommitted();
            }

            @Override
            public void onFailure(Throwable cause) {
                run = null;
                retryLater(cause);
            }

            @Override
            public void onFatalError(Throwable cause) {
                onFatalError.accept(cause);
            }
        });
        run = next;
        next.prepare();
    }

    private void retryLater(Throwable cause) {
        LOG.warn("Partition {} failed to take a checkpoint, will retry: {}", name, cause.toString());
        failure = cause;
        backoff.recordFailure(clock.millis());
        policy.requestCheckpoint();
        handover.onCheckpointFailed();
        advanceHandover();
    }

    private void publishWhenCommitted() {
        RecoveryPoint ready = stored;
        if (ready != null && ready.checkpoint().frame() <= committed) {
            publishing = true;
            stored = null;
            List<Checkpoint> kept =
                    newest == null ? List.of(ready.checkpoint()) : List.of(ready.checkpoint(), newest.checkpoint());
            List<Checkpoint> dropped =
                    log.checkpoints().stream().filter(c -> !kept.contains(c)).toList();
            log.publish(kept, Callback.of(done -> onPublished(ready, kept, dropped), onFatalError));
        }
    }

    private void onPublished(RecoveryPoint checkpoint, List<Checkpoint> kept, List<Checkpoint> dropped) {
        RecoveryPoint older = newest;
        newest = checkpoint;
        failure = null;
        backoff.reset();
        store.published(kept, dropped);
        // Without an older checkpoint, the complete log serves as the fallback.
        if (older == null || older.oldestFrame() <= log.firstFrame()) {
            finishCheckpoint();
        } else {
            log.truncate(older.oldestFrame(), Callback.of(done -> finishCheckpoint(), onFatalError));
        }
    }

    private void finishCheckpoint() {
        publishing = false;
        advanceHandover();
    }

    /**
     * Prepares a handover while the partition is still serving. Takes a checkpoint, and a second one if enough data was
     * logged during the first.
     *
     * @param requireCheckpoint whether to force a checkpoint, to verify that the next owner can use the storage
     * @param drained receives true if a new checkpoint exists, if only the local disk prevents one, or if the partition
     *     is lost and no longer serves clients anyway
     */
    void drain(boolean requireCheckpoint, Consumer<Boolean> drained) {
        handover.beginDrain(newest, drained);
        // A stopping node leaves an up-to-date checkpoint, so that long-term storage alone is sufficient for a rebuild.
        if (requireCheckpoint || policy.hasChanges()) {
            policy.requestCheckpoint();
        }
        // The next owner depends on stored files that may have been deleted since this owner wrote or read them.
        isCheckingFiles = true;
        store.findMissingFiles(() -> {
            isCheckingFiles = false;
            if (store.needsReplacement()) {
                policy.requestCheckpoint();
            }
            advanceHandover();
        });
    }

    /**
     * Called after the last record has been logged. Takes a checkpoint if the replay backlog is large and the partition
     * was not drained. Runs {@code done} once all frames are committed, unless the partition is lost.
     */
    void prepareClose(Runnable done) {
        handover.beginClose(done);
        advanceHandover();
    }

    /** Advances a pending handover: starts a checkpoint if one is worthwhile, otherwise completes the handover. */
    private void advanceHandover() {
        boolean isPending = handover.isDraining() || handover.isClosing();
        if (closed || !isPending || isCheckingFiles || !isIdle() || isWritingRows()) {
            return;
        }
        if (handover.mayTakeCheckpoint() && policy.shouldCheckpointForHandover()) {
            handover.onCheckpointStarted();
            startCheckpoint();
        } else if (handover.isDraining()) {
            handover.endDrain(newest, isLocalDiskFailure());
            // The partition may already be closing.
            advanceHandover();
        } else if (sealOpenFrame.getAsLong() <= committed) {
            handover.endClose();
        }
    }

    /** Returns an operator-facing description of the last checkpoint's failure, or an empty string if it succeeded. */
    String failureMessage() {
        return failure == null ? "" : String.valueOf(failure.getMessage());
    }

    /** Returns whether checkpoints are failing because of the local disk, in which case another node may succeed. */
    private boolean isLocalDiskFailure() {
        return failure instanceof LogException e && e.kind() == LogException.Kind.LOCAL;
    }

    /** Cancels any checkpoint in progress. Called when the partition is dropped. */
    void close() {
        closed = true;
        policy.close();
        if (rows != null) {
            rows.close();
        }
        if (run != null) {
            run.close();
        }
        store.close();
        handover.endDrain(newest, true);
    }
}
