/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.log;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Frame;
import io.headrace.engine.partition.Loop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Contract tests that every {@link LogStore} must pass. Subclasses provide the store and, if it does not run in real
 * time, override {@link #loop}, {@link #stop} and {@link #await}.
 */
public abstract class LogStoreContract {
    private static final int FRAME_BYTES = 1_100;
    private static final int ROLLING_FRAMES = 200;

    private final ThreadLoop threadLoop = new ThreadLoop();

    /** A partition name unique to this test. */
    protected final String partition = "test-" + UUID.randomUUID();

    /** Returns the store under test. */
    protected abstract LogStore store();

    /** Returns a store for the same logs that rolls over after about {@code bytes} bytes, if it supports rollover. */
    protected abstract LogStore store(long bytes);

    /** Returns the event loop used to open logs. */
    protected Loop loop() {
        return threadLoop;
    }

    /** Called after each test. May discard tasks still queued on {@link #loop}. */
    @AfterEach
    protected void stop() {
        threadLoop.executor.shutdownNow();
    }

    /** Waits for the result and rethrows any callback failure. */
    protected <T> T await(CompletableFuture<T> result) {
        try {
            return result.get(HANG_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw new AssertionError(e.getCause());
        } catch (InterruptedException | TimeoutException e) {
            throw new AssertionError("timed out or interrupted while waiting for the callback", e);
        }
    }

    @Test
    void createsEmptyLog() {
        PartitionLog log = open();
        assertThat(log.epoch()).isPositive();
        assertThat(log.firstFrame()).isEqualTo(1);
        assertThat(log.nextFrame()).isEqualTo(1);
        assertThat(log.checkpoints()).isEmpty();
    }

    @Test
    void readsBackAppendedFrames() {
        PartitionLog log = open();
        for (long frame = 1; frame <= 10; frame++) {
            append(log, frame);
        }
        assertThat(log.nextFrame()).isEqualTo(11);
        assertThatFramesAre(log, 1, 10);
        assertThatFramesAre(log, 7, 10);
    }

    @Test
    void keepsFramesAndIncreasesEpochOnReopen() {
        long epoch = 0;
        for (int owner = 0; owner < 4; owner++) {
            PartitionLog log = open();
            assertThat(log.epoch()).isGreaterThan(epoch);
            epoch = log.epoch();
            assertThat(log.nextFrame()).isEqualTo(1 + 5L * owner);
            assertThatFramesAre(log, 1, 5L * owner);
            for (int i = 0; i < 5; i++) {
                append(log, log.nextFrame());
            }
            if (owner % 2 == 0) {
                run(log::close);
            }
        }
    }

    @Test
    void keepsFramesWhenReopenedWithoutAppends() {
        append(open(), 1);
        for (int i = 0; i < 3; i++) {
            assertThat(open().nextFrame()).isEqualTo(2);
        }
        PartitionLog log = open();
        append(log, 2);
        assertThatFramesAre(log, 1, 2);
    }

    @Test
    void fencesPreviousOwner() {
        PartitionLog previous = open();
        append(previous, 1);
        append(previous, 2);
        PartitionLog owner = open();
        assertThat(owner.nextFrame()).isEqualTo(3);

        assertFails(LogException.Kind.FENCED, () -> await(appendAsync(previous, 3, bytes(99))));
        assertFails(LogException.Kind.FENCED, () -> await(appendAsync(previous, 4, bytes(99))));
        append(owner, 3);

        PartitionLog next = open();
        assertThat(next.nextFrame()).isEqualTo(4);
        assertThatFramesAre(next, 1, 3);
    }

    @Test
    void rejectsOrKeepsInFlightFramesOnFailover() {
        PartitionLog previous = open();
        List<CompletableFuture<Done>> results = new ArrayList<>();
        for (long frame = 1; frame <= 50; frame++) {
            results.add(appendAsync(previous, frame, bytes(frame)));
        }
        CompletableFuture<PartitionLog> opening = openAsync(store());
        for (long frame = 51; frame <= 100; frame++) {
            results.add(appendAsync(previous, frame, bytes(frame)));
        }
        PartitionLog owner = await(opening);

        int acknowledged = 0;
        boolean rejected = false;
        for (CompletableFuture<Done> result : results) {
            boolean done = awaitAcknowledged(result);
            assertThat(done && rejected)
                    .as("frame acknowledged after an earlier frame was rejected")
                    .isFalse();
            rejected |= !done;
            acknowledged += done ? 1 : 0;
        }
        assertThat(owner.nextFrame()).isGreaterThan(acknowledged);
        assertThatFramesAre(owner, 1, owner.nextFrame() - 1);
    }

    @Test
    void rollsOverWithFramesInFlight() {
        PartitionLog log = open(store(10 * FRAME_BYTES));
        List<CompletableFuture<Done>> results = new ArrayList<>();
        for (long frame = 1; frame <= ROLLING_FRAMES; frame++) {
            results.add(appendAsync(log, frame, bytes(frame)));
            if (frame % 20 == 0) {
                results.forEach(this::await);
            }
        }
        results.forEach(this::await);
        assertThatFramesAre(log, 1, ROLLING_FRAMES);
        PartitionLog next = open();
        assertThat(next.nextFrame()).isEqualTo(ROLLING_FRAMES + 1);
        assertThatFramesAre(next, 1, ROLLING_FRAMES);
    }

    @Test
    void limitsReadSizeButReturnsAtLeastOneFrame() {
        PartitionLog log = open();
        for (long frame = 1; frame <= 20; frame++) {
            append(log, frame);
        }
        assertThat(readBatch(log, 1, 5 * FRAME_BYTES)).hasSizeBetween(1, 5);
        assertThat(readBatch(log, 3, 1)).hasSize(1);
        assertThat(readBatch(log, 20, 1 << 20)).hasSize(1);
    }

    @Test
    void limitsReadsOfCompressibleFramesByTheirOriginalSize() {
        byte[] zeros = new byte[Frame.MAX_BYTES / 16];
        PartitionLog log = open();
        for (long frame = 1; frame <= 12; frame++) {
            await(appendAsync(log, frame, zeros));
        }
        PartitionLog next = open();
        for (long frame = 1; frame <= 12; frame++) {
            assertThat(readBatch(next, frame, 2 * zeros.length))
                    .hasSizeBetween(1, 2)
                    .containsOnly(zeros);
        }
    }

    @Test
    void acceptsMaximumSizeFrame() {
        byte[] largest = new byte[Frame.MAX_BYTES];
        new Random(1).nextBytes(largest);
        PartitionLog log = open();
        await(appendAsync(log, 1, largest));
        assertThat(readBatch(log, 1, 1)).containsExactly(largest);
        assertThat(readBatch(open(), 1, 1)).containsExactly(largest);
    }

    /** Override for stores that treat invalid calls as a test failure. */
    @Test
    protected void rejectsInvalidCalls() {
        PartitionLog log = open(store(10 * FRAME_BYTES));
        assertThatThrownBy(() -> await(appendAsync(log, 2, bytes(2)))).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> await(appendAsync(log, 1, new byte[Frame.MAX_BYTES + 1])))
                .isInstanceOf(IllegalArgumentException.class);
        append(log, 1);
        append(log, 2);
        truncate(log, 2);
        assertThatThrownBy(() -> readBatch(log, 1, 1)).isInstanceOf(IllegalArgumentException.class);
        assertThatFramesAre(log, 2, 2);
    }

    @Test
    void persistsTruncationAcrossOwners() {
        PartitionLog log = open(store(10 * FRAME_BYTES));
        for (long frame = 1; frame <= 100; frame++) {
            append(log, frame);
        }
        truncate(log, 42);
        assertThat(log.firstFrame()).isEqualTo(42);
        truncate(log, 42);
        truncate(log, 7);
        assertThat(log.firstFrame()).isEqualTo(42);
        assertThatFramesAre(log, 42, 100);

        PartitionLog next = open();
        assertThat(next.firstFrame()).isEqualTo(42);
        assertThatFramesAre(next, 42, 100);
    }

    @Test
    void continuesFrameNumbersAfterFullTruncation() {
        PartitionLog log = open(store(10 * FRAME_BYTES));
        for (long frame = 1; frame <= 30; frame++) {
            append(log, frame);
        }
        truncate(log, 31);
        assertThat(log.firstFrame()).isEqualTo(31);
        PartitionLog second = open();
        assertThat(second.firstFrame()).isEqualTo(31);
        assertThat(second.nextFrame()).isEqualTo(31);
        PartitionLog third = open();
        append(third, 31);
        assertThatFramesAre(third, 31, 31);
        assertThat(open().nextFrame()).isEqualTo(32);
    }

    @Test
    void exposesPublishedCheckpointsToNextOwner() {
        PartitionLog log = open();
        append(log, 1);
        publish(log, new Checkpoint("here", 1));
        assertThat(log.checkpoints()).containsExactly(new Checkpoint("here", 1));
        publish(log, new Checkpoint("there", 1), new Checkpoint("here", 1));
        assertThat(open().checkpoints()).containsExactly(new Checkpoint("there", 1), new Checkpoint("here", 1));
    }

    @Test
    void rejectsPublishAndTruncateFromFencedOwner() {
        PartitionLog previous = open(store(10 * FRAME_BYTES));
        for (long frame = 1; frame <= 30; frame++) {
            append(previous, frame);
        }
        publish(previous, new Checkpoint("old", 10));
        PartitionLog another = open(store(10 * FRAME_BYTES));
        PartitionLog owner = open();
        assertFails(LogException.Kind.FENCED, () -> publish(previous, new Checkpoint("new", 20)));
        assertFails(LogException.Kind.FENCED, () -> truncate(another, 25));
        assertThat(previous.failure()).as("failure visible to an idle owner").isNotNull();
        assertThat(owner.failure()).isNull();
        PartitionLog next = open();
        assertThat(next.checkpoints()).containsExactly(new Checkpoint("old", 10));
        assertThat(owner.firstFrame()).isEqualTo(1);
        assertThatFramesAre(next, 1, 30);
    }

    @Test
    void invokesNoCallbacksAfterClose() {
        PartitionLog log = open();
        append(log, 1);
        List<Object> results = new ArrayList<>();
        run(() -> {
            for (long frame = 2; frame <= 10; frame++) {
                log.append(frame, buffer(bytes(frame)), Callback.of(results::add, results::add));
            }
            log.publish(List.of(new Checkpoint("nowhere", 1)), Callback.of(results::add, results::add));
            log.close();
        });
        open(); // allow time for the callbacks to fire
        run(() -> assertThat(results).isEmpty());
    }

    @Test
    void runsCallbacksOnEventLoop() {
        CompletableFuture<Boolean> opened = new CompletableFuture<>();
        CompletableFuture<Boolean> appended = new CompletableFuture<>();
        loop().execute(() -> store().open(
                        partition,
                        loop(),
                        Callback.of(
                                log -> {
                                    opened.complete(loop().inLoop());
                                    log.append(
                                            log.nextFrame(),
                                            buffer(bytes(1)),
                                            Callback.of(
                                                    done -> appended.complete(loop().inLoop()),
                                                    appended::completeExceptionally));
                                },
                                opened::completeExceptionally)));
        assertThat(await(opened)).isTrue();
        assertThat(await(appended)).isTrue();
    }

    @Test
    void doesNotFenceOwnerWhenOpenIsCancelled() {
        PartitionLog owner = open();
        append(owner, 1);
        CompletableFuture<PartitionLog> late = call(callback -> store().open(partition, loop(), () -> false, callback));
        assertThatThrownBy(() -> await(late)).isInstanceOf(LogException.class);
        append(owner, 2);
        publish(owner, new Checkpoint("a", 1));
        assertThat(open().epoch()).isEqualTo(owner.epoch() + 1);
    }

    @Test
    void isolatesLogsOfDifferentPartitions() {
        PartitionLog one = open();
        PartitionLog other =
                await(this.<PartitionLog>call(callback -> store().open(partition + "-other", loop(), callback)));
        append(one, 1);
        append(other, 1);
        append(one, 2);
        assertThat(other.nextFrame()).isEqualTo(2);
        assertThatFramesAre(one, 1, 2);
    }

    // ---- Helpers

    protected final PartitionLog open() {
        return open(store());
    }

    protected final PartitionLog open(LogStore store) {
        return await(openAsync(store));
    }

    protected final CompletableFuture<PartitionLog> openAsync(LogStore store) {
        return call(callback -> store.open(partition, loop(), callback));
    }

    /** Appends a frame with the bytes that {@link #assertThatFramesAre} expects. */
    protected final void append(PartitionLog log, long frame) {
        await(appendAsync(log, frame, bytes(frame)));
    }

    protected final CompletableFuture<Done> appendAsync(PartitionLog log, long frame, byte[] bytes) {
        return call(callback -> log.append(frame, buffer(bytes), callback));
    }

    protected final void publish(PartitionLog log, Checkpoint... newestFirst) {
        await(this.<Done>call(callback -> log.publish(List.of(newestFirst), callback)));
    }

    protected final void truncate(PartitionLog log, long frame) {
        await(this.<Done>call(callback -> log.truncate(frame, callback)));
    }

    protected final void assertThatFramesAre(PartitionLog log, long first, long last) {
        long frame = first;
        while (frame <= last) {
            for (byte[] read : readBatch(log, frame, 16 * FRAME_BYTES)) {
                assertThat(read).as("frame %s", frame).isEqualTo(bytes(frame));
                frame++;
            }
        }
        assertThat(frame).isEqualTo(Math.max(first, last + 1));
    }

    /** Reads one batch. */
    protected final List<byte[]> readBatch(PartitionLog log, long frame, int maxBytes) {
        List<ByteBuf> frames = await(this.<List<ByteBuf>>call(callback -> log.read(frame, maxBytes, callback)));
        List<byte[]> bytes = new ArrayList<>();
        for (ByteBuf each : frames) {
            bytes.add(ByteBufUtil.getBytes(each));
            each.release();
        }
        return bytes;
    }

    protected final void run(Runnable step) {
        await(this.<Done>call(callback -> {
            step.run();
            callback.done(Done.DONE);
        }));
    }

    /** Runs a call on the event loop. An exception thrown by the call fails the returned future. */
    protected final <T> CompletableFuture<T> call(Consumer<Callback<T>> step) {
        CompletableFuture<T> result = new CompletableFuture<>();
        loop().execute(() -> {
            try {
                step.accept(Callback.of(result::complete, result::completeExceptionally));
            } catch (RuntimeException | AssertionError e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    protected static void assertFails(LogException.Kind kind, ThrowingCallable step) {
        assertThatThrownBy(step)
                .isInstanceOfSatisfying(
                        LogException.class,
                        failure -> assertThat(failure.kind())
                                .as(failure.getMessage())
                                .isEqualTo(kind));
    }

    /** Returns a frame's content. Most frames are compressible, and the others make a compressing store back off. */
    protected static byte[] bytes(long frame) {
        byte[] random = new byte[frame % 60 == 0 ? FRAME_BYTES : FRAME_BYTES / 2];
        new Random(frame).nextBytes(random);
        return Arrays.copyOf(random, FRAME_BYTES);
    }

    protected static ByteBuf buffer(byte[] bytes) {
        return PooledByteBufAllocator.DEFAULT
                .directBuffer(Math.max(1, bytes.length))
                .writeBytes(bytes);
    }

    private boolean awaitAcknowledged(CompletableFuture<Done> result) {
        try {
            await(result);
            return true;
        } catch (LogException e) {
            assertThat(e.kind()).as(e.getMessage()).isEqualTo(LogException.Kind.FENCED);
            return false;
        }
    }

    private static final class ThreadLoop implements Loop {
        private final ThreadLocal<Boolean> isLoopThread = ThreadLocal.withInitial(() -> false);
        private final ExecutorService executor = Executors.newSingleThreadExecutor(task -> {
            Thread thread = new Thread(
                    () -> {
                        isLoopThread.set(true);
                        task.run();
                    },
                    "test-loop");
            thread.setDaemon(true);
            return thread;
        });

        @Override
        public void execute(Runnable task) {
            if (!executor.isShutdown()) {
                executor.execute(task);
            }
        }

        @Override
        public boolean inLoop() {
            return isLoopThread.get();
        }
    }
}
