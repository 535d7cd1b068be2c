/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks.micro;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.CheckpointStore;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.state.HeapBase;
import io.headrace.engine.state.Layer;
import io.headrace.engine.state.StateBase;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A stub log that immediately acknowledges and discards every frame. Does not support checkpoints. */
final class DiscardingLog implements LogStore, CheckpointStore, PartitionLog, PartitionCheckpoints {
    private final HeapBase rows = new HeapBase();
    private long nextFrame = 1;

    @Override
    public void open(String partition, Loop loop, BooleanSupplier wanted, Callback<PartitionLog> opened) {
        loop.execute(() -> opened.done(this));
    }

    @Override
    public PartitionCheckpoints open(String partition, long epoch, Loop loop) {
        return this;
    }

    @Override
    public long epoch() {
        return 1;
    }

    @Override
    public long firstFrame() {
        return nextFrame;
    }

    @Override
    public long nextFrame() {
        return nextFrame;
    }

    @Override
    public List<Checkpoint> checkpoints() {
        return List.of();
    }

    @Override
    public void append(long frame, ByteBuf bytes, Callback<Done> appended) {
        nextFrame++;
        bytes.release();
        appended.done(Done.DONE);
    }

    @Override
    public void read(long frame, int maxBytes, Callback<List<ByteBuf>> read) {
        throw new UnsupportedOperationException("reads are not supported");
    }

    @Override
    public void publish(List<Checkpoint> checkpoints, Callback<Done> published) {
        throw new UnsupportedOperationException("checkpoints are not supported");
    }

    @Override
    public void truncate(long frame, Callback<Done> truncated) {
        truncated.done(Done.DONE);
    }

    @Override
    public void restore(@Nullable Checkpoint checkpoint, Callback<ByteBuf> restored) {
        restored.done(Unpooled.EMPTY_BUFFER);
    }

    @Override
    public StateBase base() {
        return rows;
    }

    @Override
    public void write(Layer layer, Callback<Done> written) {
        throw new UnsupportedOperationException("checkpoints are not supported");
    }

    @Override
    public void save(long frame, ByteBuf snapshot, Callback<Checkpoint> saved) {
        throw new UnsupportedOperationException("checkpoints are not supported");
    }

    @Override
    public void published(List<Checkpoint> kept, List<Checkpoint> dropped) {}

    @Override
    public void close() {}
}
