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
 * Recovers a fresh state machine from an opened log: restores the newest intact checkpoint, then replays every frame after
 * it. Changed rows are written to the base now and then, so that they take no more memory than while serving.
 */
public final class Recovery {
    private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

    /** Rows to fetch at a time, at most: those that a record misses, and those that the next records will miss. */
    private static final int ROWS_TOGETHER = 4_096;

    /** Up to this many fetched rows are kept for the next records: some rows name others that are needed with them. */
    private static final int KEPT_ROWS = 2 * ROWS_TOGETHER;

    /**
     * How a recovery went.
     *
     * @param from the checkpoint that it began with; null if it began with the first frame of the log
     * @param replayedBytes bytes of the log that were replayed
     */
    record Recovered(@Nullable Restorable from, long replayedBytes) {}

    private final String name;
    private final StateMachine<?, ?> machine;
    private final @Nullable LayeredState rows;
    private final PartitionLog log;
    private final PartitionCheckpoints store;
    private final PartitionOptions options;
    private final ReadAhead ahead;

    /** Frames that are being applied, the present one first. */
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

    /**
     * Recovers a machine that will not serve, for offline repair. The caller closes the log and the store.
     */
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

    /** May be called once. If it fails or is abandoned, {@link #close} must be called. */
    void run(Callback<Recovered> recovered) {
        restore(log.checkpoints(), null, recovered);
    }

    /**
     * Restores the first intact checkpoint. If there is none, the whole log is replayed, provided that it is still there.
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
                    "{} cannot be recovered from {}, {}: {}",
                    name,
                    checkpoint,
                    older.isEmpty() ? "and there is no older checkpoint" : "tries the one before",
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

    /** Releases the frames that were read. The log and the checkpoints must have been closed. */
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
                        "{} has replayed {} frames with {} bytes, and fetched rows {} times",
                        name,
                        replayedFrames,
                        replayedBytes,
                        loads);
            }
            recovered.done(new Recovered(from, replayedBytes));
        } else if (replay.next() < log.firstFrame() || replay.next() > log.nextFrame()) {
            // A log that ends before the checkpoint has lost frames, and would give their numbers to new ones.
            recovered.failed(new LogException(
                    LogException.Kind.CORRUPT,
                    name + " needs its log from frame " + replay.next() + " on to recover, but that has frames "
                            + log.firstFrame() + " to " + (log.nextFrame() - 1)));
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

    /** @param loaded the rows fetched for these frames; null if none were needed yet */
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

    /** @param before what has been fetched for these frames already */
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

    /** The reads that are missing now, and those that the next records will miss. */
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
