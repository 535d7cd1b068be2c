/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.log;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.CheckpointStore;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.state.HeapBase;
import io.headrace.engine.state.Layer;
import io.headrace.engine.state.StateBase;
import io.headrace.testkit.state.RowSnapshots;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * In-memory logs and checkpoints for tests on real event loops. Supports delaying acknowledgements and failing owners.
 */
public final class InMemoryLogStore implements LogStore, CheckpointStore {

    private static final class StoredLog {
        long epoch;
        long firstFrame = 1;
        final List<byte[]> frames = new ArrayList<>();
        List<Checkpoint> checkpoints = List.of();

        @Nullable
        Log owner;
    }

    private final Map<String, StoredLog> logs = new HashMap<>();
    private final Map<String, StoredCheckpoint> checkpoints = new HashMap<>();
    private final List<Runnable> heldAcks = new ArrayList<>();
    private boolean holding;
    private int failingOpens;
    private LogException.Kind openFailure = LogException.Kind.UNAVAILABLE;

    /** Withholds append acknowledgements until {@link #releaseAcks} is called. */
    public synchronized void holdAcks() {
        holding = true;
    }

    public void releaseAcks() {
        List<Runnable> ready;
        synchronized (this) {
            holding = false;
            ready = List.copyOf(heldAcks);
            heldAcks.clear();
        }
        ready.forEach(Runnable::run);
    }

    /** Fails the next {@code count} attempts to open a log. */
    public synchronized void failOpens(int count) {
        failOpens(count, LogException.Kind.UNAVAILABLE);
    }

    /** Fails the next {@code count} attempts to open a log with the given kind of error. */
    public synchronized void failOpens(int count, LogException.Kind kind) {
        failingOpens = count;
        openFailure = kind;
    }

    /** Fails the next append by the partition's current owner. */
    public synchronized void breakLog(String partition, LogException.Kind kind) {
        Log owner = stored(partition).owner;
        if (owner != null) {
            owner.broken = kind;
        }
    }

    /** Marks a partition's log as failed without waiting for an append. */
    public synchronized void failIdle(String partition, LogException.Kind kind) {
        Log owner = stored(partition).owner;
        if (owner != null) {
            owner.failure = new LogException(kind, "injected failure while idle");
        }
    }

    /** Returns the log's epoch, which equals the number of times it was opened. */
    public synchronized long epoch(String partition) {
        return stored(partition).epoch;
    }

    /** Returns the approximate heap usage of a partition's log, in bytes. */
    public synchronized long heapBytes(String partition) {
        return stored(partition).frames.stream()
                .mapToLong(frame -> frame.length + 24)
                .sum();
    }

    private StoredLog stored(String partition) {
        return logs.computeIfAbsent(partition, name -> new StoredLog());
    }

    @Override
    public synchronized void open(String partition, Loop loop, BooleanSupplier wanted, Callback<PartitionLog> opened) {
        if (failingOpens > 0) {
            failingOpens--;
            LogException failure = new LogException(openFailure, "cannot open");
            loop.execute(() -> opened.failed(failure));
            return;
        }
        StoredLog stored = stored(partition);
        stored.epoch++;
        Log log = new Log(stored, loop);
        stored.owner = log;
        loop.execute(() -> opened.done(log));
    }

    @Override
    public PartitionCheckpoints open(String partition, long epoch, Loop loop) {
        return new Checkpoints(partition, loop);
    }

    /** An in-memory checkpoint, including its rows. */
    private static final class StoredCheckpoint {
        final byte[] snapshot;
        final byte[] rows;

        StoredCheckpoint(byte[] snapshot, byte[] rows) {
            this.snapshot = snapshot;
            this.rows = rows;
        }
    }

    private final class Checkpoints implements PartitionCheckpoints {
        private final String partition;
        private final Loop loop;
        private HeapBase rows = new HeapBase();
        private boolean closed;

        Checkpoints(String partition, Loop loop) {
            this.partition = partition;
            this.loop = loop;
        }

        @Override
        public void restore(@Nullable Checkpoint checkpoint, Callback<ByteBuf> restored) {
            StoredCheckpoint kept = new StoredCheckpoint(new byte[0], RowSnapshots.of(new HeapBase()));
            if (checkpoint != null) {
                synchronized (InMemoryLogStore.this) {
                    kept = checkpoints.get(checkpoint.location());
                }
            }
            if (kept == null) {
                loop.execute(() ->
                        restored.failed(new LogException(LogException.Kind.CORRUPT, checkpoint + " does not exist")));
                return;
            }
            rows = RowSnapshots.base(kept.rows);
            ByteBuf snapshot = Unpooled.wrappedBuffer(kept.snapshot);
            loop.execute(() -> {
                if (!closed) {
                    restored.done(snapshot);
                }
            });
        }

        @Override
        public StateBase base() {
            return rows;
        }

        @Override
        public void write(Layer layer, Callback<Done> written) {
            rows.write(layer);
            loop.execute(() -> written.done(Done.DONE));
        }

        @Override
        public void save(long frame, ByteBuf snapshot, Callback<Checkpoint> saved) {
            String location = partition + "@" + frame;
            synchronized (InMemoryLogStore.this) {
                checkpoints.put(location, new StoredCheckpoint(ByteBufUtil.getBytes(snapshot), RowSnapshots.of(rows)));
            }
            snapshot.release();
            loop.execute(() -> saved.done(new Checkpoint(location, frame)));
        }

        @Override
        public void published(List<Checkpoint> kept, List<Checkpoint> dropped) {
            synchronized (InMemoryLogStore.this) {
                dropped.forEach(checkpoint -> checkpoints.remove(checkpoint.location()));
            }
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private final class Log implements PartitionLog {
        private final StoredLog stored;
        private final Loop loop;
        private final long epoch;
        private final List<Checkpoint> checkpoints;
        private long nextFrame;
        private boolean closed;
        private LogException.@Nullable Kind broken;
        private volatile @Nullable LogException failure;

        Log(StoredLog stored, Loop loop) {
            this.stored = stored;
            this.loop = loop;
            this.epoch = stored.epoch;
            this.checkpoints = stored.checkpoints;
            this.nextFrame = stored.frames.size() + 1L;
        }

        @Override
        public long epoch() {
            return epoch;
        }

        @Override
        public long firstFrame() {
            return stored.firstFrame;
        }

        @Override
        public long nextFrame() {
            return nextFrame;
        }

        @Override
        public List<Checkpoint> checkpoints() {
            return checkpoints;
        }

        @Override
        public @Nullable LogException failure() {
            return failure;
        }

        @Override
        public void append(long frame, ByteBuf bytes, Callback<Done> appended) {
            byte[] copy = ByteBufUtil.getBytes(bytes);
            bytes.release();
            nextFrame = frame + 1;
            Runnable acknowledge = () -> loop.execute(() -> {
                if (!closed) {
                    appended.done(Done.DONE);
                }
            });
            synchronized (InMemoryLogStore.this) {
                LogException.Kind failure = this.equals(stored.owner) ? broken : LogException.Kind.FENCED;
                if (failure != null) {
                    loop.execute(() -> appended.failed(new LogException(failure, "append rejected")));
                    return;
                }
                stored.frames.add(copy);
                if (holding) {
                    heldAcks.add(acknowledge);
                    return;
                }
            }
            acknowledge.run();
        }

        @Override
        public void read(long frame, int maxBytes, Callback<List<ByteBuf>> read) {
            List<ByteBuf> frames = new ArrayList<>();
            synchronized (InMemoryLogStore.this) {
                int bytes = 0;
                for (long at = frame; at <= stored.frames.size() && (frames.isEmpty() || bytes < maxBytes); at++) {
                    byte[] next = stored.frames.get((int) at - 1);
                    bytes += next.length;
                    frames.add(Unpooled.wrappedBuffer(next));
                }
            }
            loop.execute(() -> read.done(frames));
        }

        @Override
        public void publish(List<Checkpoint> published, Callback<Done> done) {
            synchronized (InMemoryLogStore.this) {
                stored.checkpoints = published;
            }
            loop.execute(() -> done.done(Done.DONE));
        }

        @Override
        public void truncate(long frame, Callback<Done> truncated) {
            synchronized (InMemoryLogStore.this) {
                for (; stored.firstFrame < frame; stored.firstFrame++) {
                    stored.frames.set((int) stored.firstFrame - 1, new byte[0]);
                }
            }
            loop.execute(() -> truncated.done(Done.DONE));
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
