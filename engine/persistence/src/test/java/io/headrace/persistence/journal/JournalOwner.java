/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Loop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** Acts as the owner of partition logs on a dedicated event loop. Log operations block until they complete. */
final class JournalOwner implements AutoCloseable {
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final Loop loop = new Loop() {
        @Override
        public void execute(Runnable task) {
            thread.execute(task);
        }

        @Override
        public boolean inLoop() {
            return true;
        }
    };

    Loop loop() {
        return loop;
    }

    void execute(Runnable task) {
        loop.execute(task);
    }

    /** Waits until the event loop has run all previously queued tasks. */
    void awaitLoop() {
        this.<Done>call(callback -> callback.done(Done.DONE));
    }

    private <T> T call(Consumer<Callback<T>> step) {
        CompletableFuture<T> future = new CompletableFuture<>();
        loop.execute(() -> step.accept(Callback.of(future::complete, future::completeExceptionally)));
        return future.join();
    }

    PartitionLog open(JournalLogStore store, String partition) {
        return this.<PartitionLog>call(callback -> store.open(partition, loop, callback));
    }

    void append(PartitionLog log, byte[] bytes) {
        this.<Done>call(callback -> log.append(log.nextFrame(), Unpooled.wrappedBuffer(bytes), callback));
    }

    /** Publishes a checkpoint and truncates the log below the given frame. */
    void truncate(PartitionLog log, long frame) {
        this.<Done>call(callback -> log.publish(List.of(new Checkpoint("a place", frame)), callback));
        this.<Done>call(callback -> log.truncate(frame, callback));
    }

    byte[] read(PartitionLog log, long frame) {
        List<ByteBuf> frames = this.<List<ByteBuf>>call(callback -> log.read(frame, 1, callback));
        ByteBuf first = Objects.requireNonNull(frames.get(0));
        byte[] bytes = ByteBufUtil.getBytes(first);
        first.release();
        return bytes;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
