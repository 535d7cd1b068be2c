/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.rebuild;

import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.Epochs;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.PartitionRecovery;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.segments.LoadOptions;
import io.headrace.engine.segments.SegmentLoadListener;
import io.headrace.engine.segments.SegmentMemoryLimits;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.segments.tier.TierContext;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.streams.StreamsMachine;
import io.headrace.engine.streams.api.StreamsBudgets;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The state of one partition, loaded either from its intact log or from long-term storage alone. */
final class OfflinePartition implements AutoCloseable {
    private static final long MAX_CHANGED_ROW_BYTES = 16 << 20;
    private static final long CACHE_BYTES = 1 << 20;

    private final String name;
    private final StateMachine<?, ?> machine;
    private final CallerLoop loop = new CallerLoop();
    private final RocksCheckpointStore checkpoints;
    private final PartitionCheckpoints store;
    private final @Nullable PartitionLog log;
    private final long epoch;
    private long frame;
    private long restoredEpoch;

    /** @param logs the store that holds the intact log; null to rebuild the partition */
    OfflinePartition(
            String name, StateMachine<?, ?> machine, RocksCheckpointStore checkpoints, @Nullable LogStore logs) {
        this.name = name;
        this.machine = machine;
        this.checkpoints = checkpoints;
        this.log = logs == null ? null : loop.<PartitionLog>await(opened -> logs.open(name, loop, () -> true, opened));
        this.epoch = log == null ? Epochs.startOfNextEra(checkpoints.highestEpoch(name)) : log.epoch();
        this.store = checkpoints.open(name, epoch, loop);
    }

    static StreamsMachine newStreamsMachine(int index, int count) {
        return new StreamsMachine(
                StreamsOptions.of(index, count),
                StreamsBudgets.of(Long.MAX_VALUE, CACHE_BYTES),
                (command, replyTo) -> {},
                (command, replyTo) -> {},
                command -> {});
    }

    static SegmentsMachine newSegmentsMachine() {
        return new SegmentsMachine(
                ByteBufAllocator.DEFAULT,
                LoadOptions.DEFAULT,
                SegmentLoadListener.NONE,
                TierContext.offline(),
                new SegmentMemoryLimits(CACHE_BYTES, CACHE_BYTES));
    }

    String name() {
        return name;
    }

    /** Returns whether the partition's log is discarded. */
    boolean isRebuilt() {
        return log == null;
    }

    long epoch() {
        return epoch;
    }

    /** Returns the epoch of the restored checkpoint, or an epoch of the latest era if there was none. */
    long restoredEpoch() {
        return restoredEpoch;
    }

    /** Reads bytes of a frame from the intact log. */
    byte[] readFrame(long number, int position, int length) {
        List<ByteBuf> frames = loop.await(read -> Objects.requireNonNull(log).read(number, 1, read));
        try {
            ByteBuf first = frames.get(0);
            return ByteBufUtil.getBytes(first, first.readerIndex() + position, length);
        } finally {
            frames.forEach(ByteBuf::release);
        }
    }

    /** Loads the state, and passes each problem with its checkpoints to {@code report}. */
    void load(Consumer<String> report) {
        PartitionLog intact = log;
        if (intact != null) {
            loop.<Done>await(recovered -> PartitionRecovery.recoverOffline(name, machine, intact, store, recovered));
            frame = intact.nextFrame() - 1;

            return;
        }
        for (Checkpoint checkpoint : checkpoints.discover(name, report)) {
            ByteBuf snapshot;
            try {
                snapshot = restoreRows(checkpoint);
            } catch (LogException e) {
                if (e.kind() != LogException.Kind.CORRUPT) {
                    throw e;
                }
                report.accept(String.valueOf(e.getMessage()));
                continue;
            }
            try {
                machine.restore(snapshot);
            } finally {
                snapshot.release();
            }
            frame = checkpoint.frame();
            restoredEpoch = RocksCheckpointStore.epochOf(checkpoint);
            return;
        }
        restoreRows(null).release();
        restoredEpoch = epoch - 1;
        report.accept("no usable checkpoint: ALL CONTENTS ARE LOST, except for events in chunks");
    }

    private ByteBuf restoreRows(@Nullable Checkpoint checkpoint) {
        ByteBuf snapshot = loop.await(restored -> store.restore(checkpoint, restored));
        LayeredState rows = machine.rows();
        if (rows != null) {
            rows.attach(store.base());
        }
        return snapshot;
    }

    /** Runs a repair step, retrying until all rows that it reads are in memory. */
    <T> T call(Supplier<T> step) {
        LayeredState rows = Objects.requireNonNull(machine.rows());
        if (rows.changedBytes() > MAX_CHANGED_ROW_BYTES) {
            writeRows();
        }
        LoadedRows loaded = rows.newLoadedRows();
        while (true) {
            rows.setLoadedRows(loaded);
            try {
                return step.get();
            } catch (NotInMemory missing) {
                loop.<LoadedRows>await(done -> rows.base().load(missing.reads(), loaded, done));
            } finally {
                rows.setLoadedRows(null);
            }
        }
    }

    /** Like {@link #call}, without a result. */
    void run(Runnable step) {
        call(() -> {
            step.run();
            return Done.DONE;
        });
    }

    private void writeRows() {
        LayeredState rows = machine.rows();
        if (rows != null) {
            loop.<Done>await(written -> store.write(rows.freeze(), written));
            rows.markWritten();
        }
    }

    /**
     * Stores the state as the partition's only checkpoint, because older ones lack the repairs. Does not delete any
     * files.
     */
    void commit(LogCreator newLogs) throws IOException, InterruptedException {
        ByteBuf snapshot = Unpooled.buffer();
        machine.snapshot(snapshot);
        writeRows();
        PartitionLog intact = log;
        // A log starting at frame 1 would be mistaken for the partition's complete history.
        long last = intact == null ? frame + 1 : frame;
        Checkpoint checkpoint = loop.await(saved -> store.save(last, snapshot, saved));
        if (intact == null) {
            newLogs.create(name, epoch, checkpoint);
        } else {
            loop.<Done>await(published -> intact.publish(List.of(checkpoint), published));
        }
    }

    @Override
    public void close() {
        machine.lost(name + " is closed");
        store.close();
        if (log != null) {
            log.close();
        }
    }
}
