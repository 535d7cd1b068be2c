/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogAppendStats;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.log.PendingAppends;
import io.headrace.engine.partition.Loop;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A partition log in the journal, valid for one epoch. Confined to the owner's event loop, except for notifications
 * from the writer thread. Frames that become durable together are acknowledged in a single task.
 */
final class JournalPartitionLog implements PartitionLog, JournalWriter.Listener {
    private final JournalLogStore store;
    private final JournaledPartition partition;
    private final Loop loop;
    private final PendingAppends pending;

    /** The descriptor as last updated by this owner. */
    private PartitionDescriptor descriptor;

    private @Nullable LogException failure;
    private boolean closed;

    // Written by the journal writer thread.
    private volatile long durableEnd;
    private volatile @Nullable LogException writeFailure;
    private final AtomicBoolean completionScheduled = new AtomicBoolean();

    JournalPartitionLog(
            JournalLogStore store,
            JournaledPartition partition,
            PartitionDescriptor descriptor,
            long nextFrame,
            Loop loop) {
        this.store = store;
        this.partition = partition;
        this.descriptor = descriptor;
        this.pending = new PendingAppends(partition.name(), nextFrame, System::nanoTime);
        this.durableEnd = nextFrame;
        this.loop = loop;
    }

    @Override
    public long epoch() {
        return descriptor.epoch();
    }

    @Override
    public long firstFrame() {
        return descriptor.firstFrame();
    }

    @Override
    public long nextFrame() {
        return pending.nextFrame();
    }

    @Override
    public List<Checkpoint> checkpoints() {
        return descriptor.checkpoints();
    }

    @Override
    public long reclaimBelow() {
        return partition.reclaimBelow();
    }

    @Override
    public @Nullable LogException failure() {
        return failure;
    }

    /** Returns the append statistics. Thread-safe. */
    LogAppendStats stats() {
        return pending.stats();
    }

    @Override
    public void append(long frame, ByteBuf bytes, Callback<Done> appended) {
        assert loop.inLoop();
        if (pending.add(frame, bytes, appended)) {
            store.pressure().onAppend();
            store.writer().append(partition, epoch(), frame, bytes, this);
        }
    }

    @Override
    public void onWritten(long frame) {
        // The writer reports frames in reverse order.
        if (frame >= durableEnd) {
            durableEnd = frame + 1;
            scheduleCompletion();
        }
    }

    @Override
    public void onFailed(LogException cause) {
        writeFailure = cause;
        scheduleCompletion();
    }

    private void scheduleCompletion() {
        if (completionScheduled.compareAndSet(false, true)) {
            loop.execute(() -> {
                completionScheduled.set(false);
                completeAppends();
            });
        }
    }

    private void completeAppends() {
        pending.acknowledge(durableEnd);
        LogException cause = writeFailure;
        if (cause != null) {
            fail(cause);
        }
    }

    private void fail(LogException cause) {
        if (failure == null) {
            failure = cause;
        }
        pending.fail(cause);
    }

    @Override
    public void read(long frame, int maxBytes, Callback<List<ByteBuf>> read) {
        assert loop.inLoop();
        if (frame < firstFrame() || frame >= durableEnd) {
            loop.execute(() -> whileOpen(read)
                    .failed(new IllegalArgumentException("frame " + frame + " of log " + partition.name()
                            + " is out of range: available frames are " + firstFrame() + " to " + (durableEnd - 1))));
            return;
        }
        store.read(
                partition,
                frame,
                durableEnd,
                maxBytes,
                Callback.of(
                        frames -> loop.execute(() -> {
                            if (closed) {
                                frames.forEach(ByteBuf::release);
                            } else {
                                read.done(frames);
                            }
                        }),
                        cause -> loop.execute(() -> whileOpen(read).failed(cause))));
    }

    @Override
    public boolean verifiesChecksums() {
        return true;
    }

    @Override
    public void publish(List<Checkpoint> checkpoints, Callback<Done> published) {
        updateDescriptor(current -> current.withCheckpoints(checkpoints), published);
    }

    @Override
    public void truncate(long frame, Callback<Done> truncated) {
        long point = Math.min(frame, durableEnd);
        updateDescriptor(current -> current.withTruncation(point), truncated);
    }

    private void updateDescriptor(UnaryOperator<PartitionDescriptor> edit, Callback<Done> callback) {
        assert loop.inLoop();
        Callback<Done> guardedCallback = whileOpen(callback);
        store.updateDescriptor(
                partition,
                epoch(),
                edit,
                Callback.of(
                        changed -> loop.execute(() -> {
                            descriptor = changed;
                            guardedCallback.done(Done.DONE);
                        }),
                        cause -> loop.execute(() -> {
                            if (cause instanceof LogException logException
                                    && logException.kind() == LogException.Kind.FENCED) {
                                fail(logException);
                            }
                            guardedCallback.failed(cause);
                        })));
    }

    private <T> Callback<T> whileOpen(Callback<T> callback) {
        return Callback.of(
                value -> {
                    if (!closed) {
                        callback.done(value);
                    }
                },
                cause -> {
                    if (!closed) {
                        callback.failed(cause);
                    }
                });
    }

    @Override
    public void close() {
        assert loop.inLoop();
        closed = true;
        pending.close();
        store.onLogClosed(this);
    }
}
