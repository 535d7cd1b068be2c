/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.PartitionLog;
import io.netty.buffer.ByteBuf;
import java.util.List;

/** A log with frames 1 to 99. Tests override the operations that they expect. */
class StubPartitionLog implements PartitionLog {
    @Override
    public void read(long frame, int maxBytes, Callback<List<ByteBuf>> read) {
        throw new AssertionError("unexpected read");
    }

    @Override
    public long epoch() {
        return 1;
    }

    @Override
    public long firstFrame() {
        return 1;
    }

    @Override
    public long nextFrame() {
        return 100;
    }

    @Override
    public List<Checkpoint> checkpoints() {
        return List.of();
    }

    @Override
    public void append(long frame, ByteBuf bytes, Callback<Done> appended) {
        throw new AssertionError("unexpected append");
    }

    @Override
    public void publish(List<Checkpoint> checkpoints, Callback<Done> published) {
        throw new AssertionError("unexpected publish");
    }

    @Override
    public void truncate(long frame, Callback<Done> truncated) {
        throw new AssertionError("unexpected truncate");
    }

    @Override
    public void close() {}
}
