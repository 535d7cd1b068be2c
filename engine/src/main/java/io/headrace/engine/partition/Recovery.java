/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Checkpointer.Restorable;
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
public final class Recovery {
    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

    /** Maximum number of rows per load, covering both the current record and upcoming records. */
    private static final int ROWS_TOGETHER = 4_096;

    /**
     * Maximum number of loaded rows retained for upcoming records. Some rows reference others that must be in memory at
     * the same time.
     */
    private static final int KEPT_ROWS = 2 * ROWS_TOGETHER;

    /**
     * The result of a recovery.
     *
     * @param from the restored checkpoint, or null if the log was replayed from its first frame
     * @param replayedBytes the number of log bytes replayed
     */
    record Recovered(@Nullable Restorable from, long replayedBytes) {}

    private final String name;
    private final StateMachine<?, ?> machine;
    private final @Nullable LayeredState rows;
    private final PartitionLog log;
    private final PartitionCheckpoints store;
    private final PartitionOptions options;
    private final ReadAhead ahead;

    /** Frames still to be applied, starting with the current one. */
    private final Deque<ByteBuf> left = new ArrayDeque<>();

    private Replay replay;
    private @Nullable Restorable from;
    private long replayedBytes;
    private long replayedFrames;
    private int loads;

    Recovery(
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
        this.options = options;
        this.ahead = new ReadAhead(log, readBytes);
        this.replay = new Replay(machine, 1);
    }

    /** Recovers a state machine for offline repair, without serving. The caller must close the log and the store. */
    public static void offline(
            String name,
            StateMachine<?, ?> machine,
            PartitionLog log,
            PartitionCheckpoints store,
            Callback<Done> recovered) {
        Recovery recovery =
                new Recovery(name, machine, log, store, PartitionOptions.DEFAULT, Partition.READ_AHEAD_BYTES);
        recovery.run(Callback.of(result -> recovered.done(Done.DONE), cause -> {
            log.close();
            store.close();
            recovery.close();
            recovered.failed(cause);
        }));
    }

    /** Runs the recovery. May be called only once. If recovery fails or is cancelled, {@link #close} must be called. */
    void run(Callback<Recovered> recovered) {
        restore(log.checkpoints(), null, recovered);
    }

    /**
     * Restores the first intact checkpoint. If there is none, replays the whole log, provided it has not been
     * truncated.
     */
    private void restore(List<Checkpoint> checkpoints, @Nullable Throwable damage, Callback<Recovered> recovered) {
        if (checkpoints.isEmpty()) {
            if (damage != null && log.firstFrame() > 1) {
                recovered.failed(damage);
            } else {
                store.restore(null, Callback.of(nothing -> restored(null, nothing, recovered), recovered::failed));
            }
            return;
        }
        Checkpoint checkpoint = checkpoints.get(0);
        List<Checkpoint> older = checkpoints.subList(1, checkpoints.size());
        store.restore(checkpoint, Callback.of(snapshot -> restored(checkpoint, snapshot, recovered), cause -> {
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
            restore(older, damage == null ? cause : damage, recovered);
        }));
    }

    private void restored(@Nullable Checkpoint checkpoint, ByteBuf snapshot, Callback<Recovered> recovered) {
        try {
            if (rows != null) {
                rows.attach(store.base());
            }
            if (checkpoint != null) {
                machine.restore(snapshot);
                from = new Restorable(checkpoint, Math.min(checkpoint.frame() + 1, machine.oldestFrame()));
            }
        } catch (RuntimeException | Error e) {
            recovered.failed(e);
            return;
        } finally {
            snapshot.release();
        }
        replay = new Replay(machine, checkpoint == null ? 1 : checkpoint.frame() + 1);
        replay(recovered);
    }

    /** Releases the buffered frames. The log and the checkpoint store must already be closed. */
    void close() {
        ahead.close();
        replay.finish();
        left.forEach(ByteBuf::release);
        left.clear();
    }

    private void replay(Callback<Recovered> recovered) {
        if (rows != null && rows.changedBytes() >= options.checkpointRowBytes()) {
            write(rows, recovered);
        } else if (replay.next() == log.nextFrame()) {
            replay.finish();
            if (replayedFrames > 0) {
                LOG.info(
                        "Partition {} replayed {} frames ({} bytes) with {} row loads",
                        name,
                        replayedFrames,
                        replayedBytes,
                        loads);
            }
            recovered.done(new Recovered(from, replayedBytes));
        } else if (replay.next() < log.firstFrame() || replay.next() > log.nextFrame()) {
            // A log that ends before the checkpoint has lost frames and would reuse their numbers.
            recovered.failed(new LogException(
                    LogException.Kind.CORRUPT,
                    "cannot recover partition " + name + ": replay must start at frame " + replay.next()
                            + ", but the log contains frames " + log.firstFrame() + " to " + (log.nextFrame() - 1)));
        } else {
            ahead.take(replay.next(), Callback.of(frames -> apply(frames, recovered), recovered::failed));
        }
    }

    private void write(LayeredState changed, Callback<Recovered> recovered) {
        store.write(
                changed.freeze(),
                Callback.of(
                        done -> {
                            changed.written();
                            replay(recovered);
                        },
                        cause -> recovered.failed(RowWriter.ofDisk(cause))));
    }

    private void apply(List<ByteBuf> frames, Callback<Recovered> recovered) {
        left.addAll(frames);
        try {
            if (!left.isEmpty()) {
                replay.begin(left.getFirst());
            }
        } catch (RuntimeException e) {
            recovered.failed(e);
            return;
        }
        applyNext(null, recovered);
    }

    /** @param loaded the rows loaded for the current frames, or null if none were needed yet */
    private void applyNext(@Nullable LoadedRows loaded, Callback<Recovered> recovered) {
        try {
            use(loaded);
            while (!left.isEmpty()) {
                replay.proceed();
                machine.trim();
                replayedBytes += left.getFirst().readableBytes();
                replayedFrames++;
                left.removeFirst().release();
                if (!left.isEmpty()) {
                    replay.begin(left.getFirst());
                }
            }
        } catch (NotInMemory missing) {
            load(missing, loaded, recovered);
            return;
        } catch (RuntimeException | Error e) {
            recovered.failed(e);
            return;
        } finally {
            use(null);
        }
        replay(recovered);
    }

    private void use(@Nullable LoadedRows loaded) {
        if (rows != null) {
            rows.use(loaded);
        }
    }

    /** @param before the rows already loaded for the current frames */
    private void load(NotInMemory missing, @Nullable LoadedRows before, Callback<Recovered> recovered) {
        if (rows == null) {
            recovered.failed(missing);
            return;
        }
        loads++;
        LoadedRows into =
                before != null && rows.isCurrent(before) && before.count() < KEPT_ROWS ? before : rows.missing();
        rows.use(into);
        rows.base()
                .load(together(missing), into, Callback.of(loaded -> applyNext(loaded, recovered), recovered::failed));
    }

    /** Returns the reads required by the current record and by upcoming records. */
    private List<RowRead> together(NotInMemory missing) {
        Map<String, RowRead> reads = new LinkedHashMap<>();
        missing.reads().forEach(read -> reads.put(read.toString(), read));
        List<ByteBuf> behind = left.stream().skip(1).toList();
        replay.ahead(behind, (type, body) -> {
            try {
                machine.need(type, body);
            } catch (NotInMemory more) {
                more.reads().forEach(read -> reads.putIfAbsent(read.toString(), read));
            }
            return reads.size() < ROWS_TOGETHER;
        });
        return List.copyOf(reads.values());
    }
}
