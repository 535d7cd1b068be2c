/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.CheckpointStore;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.state.HeapBase;
import io.headrace.engine.state.Layer;
import io.headrace.engine.state.StateBase;
import io.headrace.testkit.state.RandomMissStateBase;
import io.headrace.testkit.state.RowSnapshots;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated checkpoint store that injects latency, cache misses and failures according to {@link Faults}. Failed
 * operations may still take effect. A layer is written to the base in two steps, the second of which may fail.
 */
public final class SimulatedCheckpointStore implements CheckpointStore {
    private static final class StoredCheckpoint {
        final String partition;
        final long epoch;
        final byte[] snapshot;
        final byte[] rows;

        StoredCheckpoint(String partition, long epoch, byte[] snapshot, byte[] rows) {
            this.partition = partition;
            this.epoch = epoch;
            this.snapshot = snapshot;
            this.rows = rows;
        }
    }

    private final Simulation simulation;
    private final ByteBufAllocator allocator;
    private final Map<String, StoredCheckpoint> checkpoints = new HashMap<>();

    private Faults faults = Faults.NONE;
    private long saves;

    /**
     * Creates an empty store.
     *
     * @param allocator allocates the buffers for restored snapshots
     */
    public SimulatedCheckpointStore(Simulation simulation, ByteBufAllocator allocator) {
        this.simulation = simulation;
        this.allocator = allocator;
    }

    /** Sets the faults to inject into subsequent operations. */
    public void faults(Faults faults) {
        this.faults = faults;
    }

    @Override
    public PartitionCheckpoints open(String partition, long epoch, Loop loop) {
        return new OwnerCheckpoints(partition, epoch, loop);
    }

    /** Returns a checkpoint's snapshot for invariant checks, or null if it does not exist. */
    public byte @Nullable [] stored(Checkpoint checkpoint) {
        StoredCheckpoint stored = checkpoints.get(checkpoint.location());
        return stored == null ? null : stored.snapshot;
    }

    /** Returns the number of stored checkpoints, including unpublished ones. */
    public int size() {
        return checkpoints.size();
    }

    private void schedule(Runnable step) {
        simulation.after(faults.delay(simulation.random()), step);
    }

    /** One owner's view of a partition's checkpoints, including the base on its local disk. */
    private final class OwnerCheckpoints implements PartitionCheckpoints {
        private final String partition;
        private final long epoch;
        private final Loop loop;
        private HeapBase rows = new HeapBase();
        private boolean cleaned;
        private boolean writing;

        /** Whether the base has failed permanently and rejects all writes. */
        private boolean broken;

        private boolean closed;

        OwnerCheckpoints(String partition, long epoch, Loop loop) {
            this.partition = partition;
            this.epoch = epoch;
            this.loop = loop;
        }

        @Override
        public void restore(@Nullable Checkpoint checkpoint, Callback<ByteBuf> restored) {
            schedule(() -> {
                StoredCheckpoint stored = checkpoint == null
                        ? new StoredCheckpoint(partition, epoch, new byte[0], RowSnapshots.of(new HeapBase()))
                        : checkpoints.get(checkpoint.location());
                if (simulation.chance(faults.load())) {
                    respondWithError(LogException.Kind.UNAVAILABLE, "load failed", restored);
                } else if (stored == null || simulation.chance(faults.checkpointCorruption())) {
                    respondWithError(LogException.Kind.CORRUPT, checkpoint + " is corrupt or missing", restored);
                } else {
                    respond(() -> {
                        rows = RowSnapshots.base(stored.rows);
                        restored.done(allocator.buffer(stored.snapshot.length).writeBytes(stored.snapshot));
                    });
                }
            });
        }

        @Override
        public StateBase base() {
            return new RandomMissStateBase(rows, () -> simulation.chance(faults.cacheMiss()), this::respond);
        }

        @Override
        public void write(Layer layer, Callback<Done> written) {
            require(!writing, "layer write started before the previous one completed");
            writing = true;
            boolean fails = broken || simulation.chance(faults.save());
            broken = fails && (broken || simulation.random().nextBoolean());
            schedule(() -> {
                HeapBase target = rows;
                layer.forEach((map, key, value) -> {
                    if (simulation.random().nextBoolean()) {
                        target.put(map, key, value);
                    }
                });
                schedule(() -> {
                    writing = false;
                    if (fails) {
                        respondWithError(
                                broken ? LogException.Kind.CORRUPT : LogException.Kind.UNAVAILABLE,
                                "write failed",
                                written);
                    } else {
                        target.write(layer);
                        respond(() -> written.done(Done.DONE));
                    }
                });
            });
        }

        @Override
        public void save(long frame, ByteBuf snapshot, Callback<Checkpoint> saved) {
            require(!writing, "checkpoint saved during a layer write");
            byte[] bytes = ByteBufUtil.getBytes(snapshot);
            snapshot.release();
            StoredCheckpoint stored = new StoredCheckpoint(partition, epoch, bytes, RowSnapshots.of(rows));
            Checkpoint checkpoint = new Checkpoint(partition + "/" + frame + "/" + ++saves, frame);
            schedule(() -> {
                boolean fails = simulation.chance(faults.save());
                if (!fails || simulation.random().nextBoolean()) {
                    checkpoints.put(checkpoint.location(), stored);
                }
                if (fails) {
                    respondWithError(LogException.Kind.UNAVAILABLE, "save failed", saved);
                } else {
                    respond(() -> saved.done(checkpoint));
                }
            });
        }

        @Override
        public void published(List<Checkpoint> kept, List<Checkpoint> dropped) {
            schedule(() -> {
                for (Checkpoint checkpoint : dropped) {
                    if (!simulation.chance(faults.save())) {
                        checkpoints.remove(checkpoint.location());
                    }
                }
            });
            if (!cleaned) {
                cleaned = true;
                schedule(() -> checkpoints
                        .entrySet()
                        .removeIf(entry -> entry.getValue().partition.equals(partition)
                                && entry.getValue().epoch < epoch
                                && kept.stream().noneMatch(c -> c.location().equals(entry.getKey()))));
            }
        }

        @Override
        public void close() {
            closed = true;
        }

        private void respondWithError(LogException.Kind kind, String message, Callback<?> callback) {
            respond(() -> callback.failed(SimulatedLogStore.failure(kind, message)));
        }

        private void respond(Runnable response) {
            schedule(() -> loop.execute(() -> {
                if (!closed) {
                    response.run();
                }
            }));
        }

        private void require(boolean condition, String violation) {
            if (closed || !condition) {
                throw simulation.violation(closed ? "checkpoint store used after close" : violation);
            }
        }
    }
}
