/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Checkpointer.RecoveryPoint;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.RowRead;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a new state machine from an open log by restoring the newest intact checkpoint and replaying all later
 * frames. Changed rows are periodically written to the base, so that they use no more memory than in normal operation.
 */
public final class PartitionRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionRecovery.class);

    /** Maximum number of rows per load, covering both the current record and upcoming records. */
    private static final int MAX_ROWS_PER_LOAD = 4_096;

    /**
     * Maximum number of loaded rows retained for upcoming records. Some rows reference others that must be in memory at
     * the same time.
     */
    private static final int MAX_RETAINED_ROWS = 2 * MAX_ROWS_PER_LOAD;

    /** In a cluster, each owner leaves a ledger, which recovery must open even if it has no changes. */
    private static final int MAX_UNCHANGED_EPOCHS = 2;

    /**
     * The result of a recovery.
     *
     * @param from the restored checkpoint, or null if the log was replayed from its first frame
     * @param replayedBytes the number of log bytes replayed
     * @param isCurrent whether a new checkpoint would gain nothing over the restored one
     */
    record Result(@Nullable RecoveryPoint from, long replayedBytes, boolean isCurrent) {}

    private final String name;
    private final StateMachine<?, ?> machine;
    private final @Nullable LayeredState rows;
    private final PartitionLog log;
    private final PartitionCheckpoints store;
    private final NodeBudget.Share rowShare;
    private final LogPrefetcher prefetcher;

    /** Frames still to be applied, starting with the current one. */
    private final Deque<ByteBuf> pendingFrames = new ArrayDeque<>();

    private FrameReplayer replay;
    private @Nullable RecoveryPoint from;
    private long replayedBytes;
    private long replayedFrames;
    private int loads;

    PartitionRecovery(
            String name,
            StateMachine<?, ?> machine,
            PartitionLog log,
            PartitionCheckpoints store,
            PartitionOptions options,
            int readBytes) {
        this.name = name;
        this.machine = machine;
        this.rows = machine.rows();
        this.log = log;
        this.store = store;
        this.rowShare = options.budgets().changedRows().newShare(options.checkpointRowBytes());
        this.prefetcher = new LogPrefetcher(log, readBytes);
        this.replay = new FrameReplayer(machine, 1);
    }

    /** Recovers a state machine for offline repair, without serving. The caller must close the log and the store. */
    public static void recoverOffline(
            String name,
            StateMachine<?, ?> machine,
            PartitionLog log,
            PartitionCheckpoints store,
            Callback<Done> recovered) {
        PartitionRecovery recovery =
                new PartitionRecovery(name, machine, log, store, PartitionOptions.DEFAULT, Partition.READ_AHEAD_BYTES);
        recovery.run(Callback.of(result -> recovered.done(Done.DONE), cause -> {
            log.close();
            store.close();
            recovery.close();
            recovered.failed(cause);
        }));
    }

    /** Runs the recovery. May be called only once. If recovery fails or is cancelled, {@link #close} must be called. */
    void run(Callback<Result> recovered) {
        restore(log.checkpoints(), null, recovered);
    }

    /**
     * Restores the first intact checkpoint. If there is none, replays the whole log, provided it has not been
     * truncated.
     */
    private void restore(List<Checkpoint> checkpoints, @Nullable Throwable corruption, Callback<Result> recovered) {
        if (checkpoints.isEmpty()) {
            if (corruption != null && log.firstFrame() > 1) {
                recovered.failed(corruption);
            } else {
                store.restore(
                        null,
                        Callback.of(emptySnapshot -> onRestored(null, emptySnapshot, recovered), recovered::failed));
            }
            return;
        }
        Checkpoint checkpoint = checkpoints.get(0);
        List<Checkpoint> older = checkpoints.subList(1, checkpoints.size());
        store.restore(checkpoint, Callback.of(snapshot -> onRestored(checkpoint, snapshot, recovered), cause -> {
            if (!(cause instanceof LogException failure) || failure.kind() != LogException.Kind.CORRUPT) {
                recovered.failed(cause);
                return;
            }
            LOG.error(
                    "Failed to recover partition {} from {}, {}: {}",
                    name,
                    checkpoint,
                    older.isEmpty() ? "and no older checkpoint exists" : "falling back to the previous checkpoint",
                    cause.getMessage());
            restore(older, corruption == null ? cause : corruption, recovered);
        }));
    }

    private void onRestored(@Nullable Checkpoint checkpoint, ByteBuf snapshot, Callback<Result> recovered) {
        try {
            if (rows != null) {
                rows.attach(store.base());
            }
            if (checkpoint != null) {
                machine.restore(snapshot);
                from = new RecoveryPoint(checkpoint, Math.min(checkpoint.frame() + 1, machine.oldestFrame()));
            }
        } catch (RuntimeException | Error e) {
            recovered.failed(e);
            return;
        } finally {
            snapshot.release();
        }
        replay = new FrameReplayer(machine, checkpoint == null ? 1 : checkpoint.frame() + 1);
        replay(recovered);
    }

    /** Releases the buffered frames. The log and the checkpoint store must already be closed. */
    void close() {
        rowShare.close();
        prefetcher.close();
        replay.finish();
        pendingFrames.forEach(ByteBuf::release);
        pendingFrames.clear();
    }

    private void replay(Callback<Result> recovered) {
        rowShare.setUsed(rows == null ? 0 : rows.changedBytes());
        if (rows != null && rows.changedBytes() >= rowShare.limit()) {
            write(rows, recovered);
        } else if (replay.next() == log.nextFrame()) {
            replay.finish();
            rowShare.close();
            if (replayedFrames > 0) {
                LOG.info(
                        "Partition {} replayed {} frames ({} bytes) with {} row loads",
                        name,
                        replayedFrames,
                        replayedBytes,
                        loads);
            }
            recovered.done(new Result(from, replayedBytes, isCheckpointCurrent()));
        } else if (replay.next() < log.firstFrame() || replay.next() > log.nextFrame()) {
            // A log that ends before the checkpoint has lost frames and would reuse their numbers.
            recovered.failed(new LogException(
                    LogException.Kind.CORRUPT,
                    "cannot recover partition " + name + ": replay must start at frame " + replay.next()
                            + ", but the log contains frames " + log.firstFrame() + " to " + (log.nextFrame() - 1)));
        } else {
            prefetcher.take(replay.next(), Callback.of(frames -> apply(frames, recovered), recovered::failed));
        }
    }

    private boolean isCheckpointCurrent() {
        return from != null && !replay.hasChanges() && replay.epochs() <= MAX_UNCHANGED_EPOCHS;
    }

    private void write(LayeredState changed, Callback<Result> recovered) {
        store.write(
                changed.freeze(),
                Callback.of(
                        done -> {
                            changed.markWritten();
                            replay(recovered);
                        },
                        cause -> recovered.failed(RowWriter.classifyFailure(cause))));
    }

    private void apply(List<ByteBuf> frames, Callback<Result> recovered) {
        pendingFrames.addAll(frames);
        try {
            if (!pendingFrames.isEmpty()) {
                replay.begin(pendingFrames.getFirst());
            }
        } catch (RuntimeException e) {
            recovered.failed(e);
            return;
        }
        applyNext(null, recovered);
    }

    /** @param loaded the rows loaded for the current frames, or null if none were needed yet */
    private void applyNext(@Nullable LoadedRows loaded, Callback<Result> recovered) {
        try {
            setLoadedRows(loaded);
            while (!pendingFrames.isEmpty()) {
                replay.proceed();
                machine.trim();
                replayedBytes += pendingFrames.getFirst().readableBytes();
                replayedFrames++;
                pendingFrames.removeFirst().release();
                if (!pendingFrames.isEmpty()) {
                    replay.begin(pendingFrames.getFirst());
                }
            }
        } catch (NotInMemory missing) {
            load(missing, loaded, recovered);
            return;
        } catch (RuntimeException | Error e) {
            recovered.failed(e);
            return;
        } finally {
            setLoadedRows(null);
        }
        replay(recovered);
    }

    private void setLoadedRows(@Nullable LoadedRows loaded) {
        if (rows != null) {
            rows.setLoadedRows(loaded);
        }
    }

    /** @param before the rows already loaded for the current frames */
    private void load(NotInMemory missing, @Nullable LoadedRows before, Callback<Result> recovered) {
        if (rows == null) {
            recovered.failed(missing);
            return;
        }
        loads++;
        LoadedRows into = before != null && rows.isCurrent(before) && before.count() < MAX_RETAINED_ROWS
                ? before
                : rows.newLoadedRows();
        rows.setLoadedRows(into);
        rows.base()
                .load(
                        collectReads(missing),
                        into,
                        Callback.of(loaded -> applyNext(loaded, recovered), recovered::failed));
    }

    /** Returns the reads required by the current record and by upcoming records. */
    private List<RowRead> collectReads(NotInMemory missing) {
        Map<String, RowRead> reads = new LinkedHashMap<>();
        missing.reads().forEach(read -> reads.put(read.toString(), read));
        List<ByteBuf> laterFrames = pendingFrames.stream().skip(1).toList();
        replay.visitUpcoming(laterFrames, (type, body) -> {
            try {
                machine.checkRowsLoaded(type, body);
            } catch (NotInMemory more) {
                more.reads().forEach(read -> reads.putIfAbsent(read.toString(), read));
            }
            return reads.size() < MAX_ROWS_PER_LOAD;
        });
        return List.copyOf(reads.values());
    }
}
