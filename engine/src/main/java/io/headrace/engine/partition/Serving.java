/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.PendingFrames.Output;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The partition components that exist only while this owner is serving. */
final class Serving implements FrameSender.Listener {
    private final Partition<?, ?> partition;
    final PartitionLog log;
    final FrameSender frames;
    final FrameLoader loader;
    final @Nullable RowLoader rowLoader;
    final Checkpointer checkpointer;
    final RowBackPressure backPressure;

    Serving(Partition<?, ?> partition, PartitionLog log, PartitionCheckpoints store, Recovery.Recovered recovered) {
        this.partition = partition;
        this.log = log;
        this.frames =
                new FrameSender(log, partition.cache, partition.loop, partition.options.maxFramesInFlight(), this);
        this.loader = new FrameLoader(
                partition.name(), log, partition.cache, partition.machine::oldestFrame, partition::lose);
        this.rowLoader = partition.rows == null ? null : new RowLoader(partition.rows, partition::lose);
        this.checkpointer = new Checkpointer(
                partition.name(),
                partition.machine,
                log,
                store,
                partition.clock,
                partition.options,
                recovered,
                partition.loop,
                frames::sealNow,
                partition::lose);
        this.backPressure = new RowBackPressure(checkpointer::areRowsBehind);
    }

    /** Logs this owner's epoch marker, which invalidates any incomplete batch from the previous owner. */
    void begin() {
        frames.mark(partition.clock.millis());
    }

    @Override
    public void sent(int bytes) {
        checkpointer.logged(bytes);
    }

    @Override
    public void committed(List<Output> free) {
        for (Output output : free) {
            if (partition.isLost()) {
                output.drop("partition " + partition.name() + " failed");
            } else {
                output.release();
            }
        }
        if (!partition.isLost()) {
            checkpointer.committed(frames.committed());
        }
    }

    @Override
    public void lost(Throwable cause) {
        partition.lose(cause);
    }

    void drop(String reason) {
        loader.close(reason);
        if (rowLoader != null) {
            rowLoader.close(reason);
        }
        backPressure.close(reason);
        checkpointer.close();
        frames.close().forEach(output -> output.drop(reason));
        log.close();
    }
}
