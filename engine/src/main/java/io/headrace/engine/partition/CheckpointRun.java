/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.partition.Checkpointer.RecoveryPoint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Captures and stores one checkpoint: the first four steps described in {@link Checkpointer}. */
final class CheckpointRun {
    /**
     * Receives progress notifications. Unless the run is cancelled by {@link #close}, it ends with a call to one of the
     * last three methods.
     */
    interface Listener {
        /** Called after the snapshot is serialized. Later changes are not part of this checkpoint. */
        void onSnapshotTaken(int snapshotBytes);

        void onStored(RecoveryPoint checkpoint);

        /** Called on a storage failure, which may be transient. */
        void onFailure(Throwable cause);

        /** Called on a failure that is fatal to the partition. */
        void onFatalError(Throwable cause);
    }

    private final StateMachine<?, ?> machine;
    private final @Nullable RowWriter rows;
    private final PartitionCheckpoints store;
    private final Loop loop;
    private final LongSupplier sealOpenFrame;
    private final Listener listener;
    private boolean preparing = true;
    private boolean closed;

    /** Holds the snapshot while the corresponding rows are being written. */
    private @Nullable ByteBuf snapshot;

    CheckpointRun(
            StateMachine<?, ?> machine,
            @Nullable RowWriter rows,
            PartitionCheckpoints store,
            Loop loop,
            LongSupplier sealOpenFrame,
            Listener listener) {
        this.machine = machine;
        this.rows = rows;
        this.store = store;
        this.loop = loop;
        this.sealOpenFrame = sealOpenFrame;
        this.listener = listener;
    }

    /** Returns whether rows are still being updated incrementally. */
    boolean isPreparing() {
        return preparing;
    }

    /** Starts the run and reschedules itself until the rows are up to date. Must be called only once by the creator. */
    void prepare() {
        if (closed) {
            return;
        }
        boolean isPrepared;
        try {
            isPrepared = machine.writeRows();
        } catch (RuntimeException | Error e) {
            listener.onFatalError(e);
            return;
        }
        if (isPrepared) {
            preparing = false;
            takeSnapshot();
        } else {
            loop.execute(this::prepare);
        }
    }

    private void takeSnapshot() {
        long frame;
        int size;
        try {
            frame = sealOpenFrame.getAsLong();
            ByteBuf written = PooledByteBufAllocator.DEFAULT.buffer();
            snapshot = written;
            machine.snapshot(written);
            size = written.readableBytes();
        } catch (RuntimeException | Error e) {
            close();
            listener.onFatalError(e);
            return;
        }
        long oldestFrame = oldestFrame(machine, frame);
        listener.onSnapshotTaken(size);
        if (rows == null) {
            store(frame, oldestFrame);
        } else {
            rows.write(() -> store(frame, oldestFrame), this::onFailure);
        }
    }

    /** Returns the oldest frame needed to recover from a checkpoint taken at the end of {@code frame}. */
    static long oldestFrame(StateMachine<?, ?> machine, long frame) {
        return Math.min(frame + 1, machine.oldestFrame());
    }

    private void store(long frame, long oldestFrame) {
        ByteBuf taken = snapshot;
        if (taken == null) {
            // The partition was dropped in the meantime.
            return;
        }
        snapshot = null;
        store.save(
                frame,
                taken,
                Callback.of(saved -> listener.onStored(new RecoveryPoint(saved, oldestFrame)), listener::onFailure));
    }

    private void onFailure(Throwable cause) {
        close();
        listener.onFailure(cause);
    }

    /** Cancels the run if it is still in progress. */
    void close() {
        closed = true;
        if (snapshot != null) {
            snapshot.release();
            snapshot = null;
        }
    }
}
