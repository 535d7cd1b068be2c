/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.PendingFrames.Output;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The partition components that exist only while this owner is serving. */
final class ServingContext implements FrameSender.Listener {
    private final Partition<?, ?> partition;
    final PartitionLog log;
    final FrameSender frames;
    final FrameLoader loader;
    final @Nullable RowLoader rowLoader;
    final Checkpointer checkpointer;
    final RowBackPressure backPressure;

    ServingContext(
            Partition<?, ?> partition,
            PartitionLog log,
            PartitionCheckpoints store,
            PartitionRecovery.Result recovered) {
        this.partition = partition;
        this.log = log;
        this.frames =
                new FrameSender(log, partition.cache, partition.loop, partition.options.maxFramesInFlight(), this);
        this.loader = new FrameLoader(
                partition.name(), log, partition.cache, partition.machine::oldestFrame, partition::fail);
        this.rowLoader = partition.rows == null ? null : new RowLoader(partition.rows, partition::fail);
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
                partition::fail);
        this.backPressure = new RowBackPressure(checkpointer::isRowBacklogHigh);
    }

    /** Logs this owner's epoch marker, which invalidates any incomplete batch from the previous owner. */
    void begin() {
        frames.appendEpochMarker(partition.clock.millis());
    }

    @Override
    public void sent(int bytes, boolean hasChanges) {
        checkpointer.onFrameLogged(bytes, hasChanges);
    }

    @Override
    public void committed(List<Output> outputs) {
        for (Output output : outputs) {
            if (partition.isLost()) {
                output.drop("partition " + partition.name() + " failed");
            } else {
                output.release();
            }
        }
        if (!partition.isLost()) {
            checkpointer.onCommitted(frames.committed());
        }
    }

    @Override
    public void onFailure(Throwable cause) {
        partition.fail(cause);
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
