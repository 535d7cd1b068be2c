/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.StorageTraits;
import io.headrace.tiering.TestChunkClient;
import io.headrace.tiering.TestLoop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests limits, deadlines and callbacks, using a storage whose calls block until the test releases them. */
final class BlockingChunkStorageTest {
    private static final StorageOptions OPTIONS =
            StorageOptions.DEFAULTS.withWorkers(2).withMaxBytesInFlight(100);

    private final TestLoop loop = new TestLoop();
    private final List<GatedStorage> storages = new ArrayList<>();

    @AfterEach
    void close() {
        storages.forEach(storage -> storage.gate.countDown());
        storages.forEach(GatedStorage::close);
        loop.close();
    }

    private GatedStorage storage(StorageOptions options) {
        GatedStorage storage = new GatedStorage(options);
        storages.add(storage);
        return storage;
    }

    @Test
    void limitsBytesInFlight() throws InterruptedException {
        GatedStorage storage = storage(OPTIONS.withWorkers(10));
        TestChunkClient chunks = new TestChunkClient(storage, loop);
        List<CompletableFuture<byte[]>> reads = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            reads.add(chunks.readAsync("a", i, 30));
        }
        for (int i = 0; i < 3; i++) {
            storage.awaitCall();
        }
        assertThat(storage.running).hasValue(3);
        // Three reads are running and three are queued, 90 bytes per group, so the seventh is rejected.
        assertKind(Kind.UNAVAILABLE, "queue is full", reads.get(6));
        storage.gate.countDown();
        for (CompletableFuture<byte[]> read : reads.subList(0, 6)) {
            assertThat(TestChunkClient.await(read)).hasSize(30);
        }
        assertThat(storage.peakRunning).hasValue(3);
        assertKind(Kind.BAD_REQUEST, "smaller parts", chunks.readAsync("a", 0, 101));
        assertThat(chunks.read("a", 0, 100)).hasSize(100);
    }

    @Test
    void limitsQueuedOperations() throws InterruptedException {
        GatedStorage storage = storage(OPTIONS.withMaxWaiting(3));
        TestChunkClient chunks = new TestChunkClient(storage, loop);
        List<CompletableFuture<byte[]>> reads = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            reads.add(chunks.readAsync("a", 0, 1));
            storage.awaitCall();
        }
        for (int i = 0; i < 4; i++) {
            reads.add(chunks.readAsync("a", 0, 1));
        }
        assertKind(Kind.UNAVAILABLE, "3 operations", reads.get(5));
        storage.gate.countDown();
        for (CompletableFuture<byte[]> read : reads.subList(0, 5)) {
            assertThat(TestChunkClient.await(read)).hasSize(1);
        }
        assertThat(storage.peakRunning).hasValue(2);
    }

    @Test
    void startsDeadlineAtSubmissionAndRetainsBufferUntilWorkerReturns() throws InterruptedException {
        GatedStorage storage = storage(OPTIONS.withWorkers(1));
        TestChunkClient chunks = new TestChunkClient(storage, loop);
        ByteBuf running = Unpooled.buffer().writeZero(10);
        ByteBuf waiting = Unpooled.buffer().writeZero(10);
        CompletableFuture<Done> first = chunks.call(callback -> storage.put("a", running, loop, callback));
        storage.awaitCall();
        CompletableFuture<Done> second = chunks.call(callback -> storage.put("b", waiting, loop, callback));
        TestChunkClient.await(chunks.<Done>call(callback -> callback.done(Done.DONE)));
        storage.timer.expire();
        assertKind(Kind.UNAVAILABLE, "outcome is unknown", first);
        assertKind(Kind.UNAVAILABLE, "was not attempted", second);
        assertThat(running.refCnt()).isEqualTo(1);
        storage.awaitInterrupt();
        storage.gate.countDown();
        assertThat(chunks.read("a", 0, 1)).hasSize(1);
        assertThat(running.refCnt()).isZero();
        assertThat(waiting.refCnt()).isZero();
    }

    @Test
    void releasesInputBufferOnEveryOutcome() {
        GatedStorage storage = storage(OPTIONS);
        storage.gate.countDown();
        TestChunkClient chunks = new TestChunkClient(storage, loop);
        for (String chunk : List.of("works", "fails", "breaks", "bad//name")) {
            ByteBuf bytes = Unpooled.buffer().writeZero(10);
            CompletableFuture<Done> put = chunks.call(callback -> storage.put(chunk, bytes, loop, callback));
            if (chunk.equals("works")) {
                TestChunkClient.await(put);
            } else {
                assertThatThrownBy(() -> TestChunkClient.await(put)).isInstanceOf(StorageException.class);
            }
            // The worker releases the buffer after delivering the result. This read cannot start until then.
            chunks.read("a", 0, 100);
            assertThat(bytes.refCnt()).as(chunk).isZero();
        }
        storage.close();
        ByteBuf late = Unpooled.buffer().writeZero(10);
        CompletableFuture<Done> rejected = chunks.call(callback -> storage.put("a", late, loop, callback));
        assertKind(Kind.UNAVAILABLE, "closed", rejected);
        assertThat(late.refCnt()).isZero();
    }

    @Test
    void reportsUnexpectedExceptionToCallback() {
        GatedStorage storage = storage(OPTIONS);
        storage.gate.countDown();
        TestChunkClient chunks = new TestChunkClient(storage, loop);
        assertKind(Kind.UNAVAILABLE, "simulated disk failure", chunks.putAsync("fails", new byte[1]));
        assertKind(Kind.UNAVAILABLE, "unexpected", chunks.putAsync("breaks", new byte[1]));
    }

    @Test
    void releasesResultWhenExecutorRejectsCallback() throws InterruptedException {
        GatedStorage storage = storage(OPTIONS);
        storage.gate.countDown();
        BlockingQueue<ByteBuf> read = storage.read;
        storage.read(
                "a",
                0,
                Unpooled.buffer(10, 10),
                task -> {
                    throw new RejectedExecutionException("event loop is shut down");
                },
                Callback.of(bytes -> {}, failure -> {}));
        ByteBuf bytes = read.poll(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(bytes).isNotNull();
        // This read cannot start until the previous operation has released its buffer.
        new TestChunkClient(storage, loop).read("a", 0, 100);
        assertThat(bytes.refCnt()).isZero();
    }

    @Test
    void closesTimedOutWriterExactlyOnce() throws InterruptedException {
        GatedStorage storage = storage(OPTIONS.withWorkers(1));
        TestChunkClient chunks = new TestChunkClient(storage, loop);
        TestChunkClient.Writer writer = chunks.create("a");
        CompletableFuture<Long> stuck = writer.writeAsync(0, new byte[10]);
        storage.awaitCall();
        storage.timer.expire();
        assertKind(Kind.UNAVAILABLE, "outcome is unknown", stuck);
        writer.close();
        assertThat(storage.closes).hasValue(0);
        storage.gate.countDown();
        storage.awaitClosed();
        assertThat(storage.closes).hasValue(1);
        assertKind(Kind.UNAVAILABLE, "another chunk", writer.writeAsync(0, new byte[10]));
        storage.close();
        assertThat(storage.closes).hasValue(1);
    }

    @Test
    void closesOpenWritersOnStorageClose() {
        GatedStorage storage = storage(OPTIONS);
        TestChunkClient chunks = new TestChunkClient(storage, loop);
        chunks.create("a");
        chunks.create("b").close();
        storage.close();
        assertThat(storage.closes).hasValue(2);
    }

    @Test
    void closesWriterCreatedAfterDeadline() throws InterruptedException {
        GatedStorage storage = storage(OPTIONS);
        TestChunkClient chunks = new TestChunkClient(storage, loop);
        CompletableFuture<ChunkWriter> late = chunks.call(callback -> storage.create("gated", loop, callback));
        storage.awaitCall();
        storage.timer.expire();
        assertKind(Kind.UNAVAILABLE, "outcome is unknown", late);
        storage.gate.countDown();
        storage.awaitClosed();
        assertThat(storage.closes).hasValue(1);
    }

    private static void assertKind(Kind kind, String message, CompletableFuture<?> result) {
        assertThatThrownBy(() -> TestChunkClient.await(result))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(kind))
                .hasMessageContaining(message);
    }

    /** A timer whose deadlines are triggered by the test. */
    private static final class ManualTimer implements DeadlineTimer {
        private final BlockingQueue<FutureTask<?>> tasks = new LinkedBlockingQueue<>();

        @Override
        public Future<?> schedule(Runnable task, long millis) {
            assertThat(millis).isPositive();
            FutureTask<?> scheduled = new FutureTask<>(task, null);
            tasks.add(scheduled);
            return scheduled;
        }

        /** Expires the deadlines of all in-flight operations. */
        void expire() {
            List<FutureTask<?>> due = new ArrayList<>();
            tasks.drainTo(due);
            due.forEach(FutureTask::run);
        }

        @Override
        public void close() {
            tasks.clear();
        }
    }

    /** A storage whose reads and writes block on a latch and, like a hung system call, ignore interrupts. */
    private static final class GatedStorage extends BlockingChunkStorage {
        private final CountDownLatch gate = new CountDownLatch(1);
        private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
        private final BlockingQueue<String> interrupts = new LinkedBlockingQueue<>();
        private final BlockingQueue<String> closed = new LinkedBlockingQueue<>();
        private final BlockingQueue<ByteBuf> read = new LinkedBlockingQueue<>();
        private final AtomicInteger running = new AtomicInteger();
        private final AtomicInteger peakRunning = new AtomicInteger();
        private final AtomicInteger closes = new AtomicInteger();
        private final ManualTimer timer;

        GatedStorage(StorageOptions options) {
            this(options, new ManualTimer());
        }

        private GatedStorage(StorageOptions options, ManualTimer timer) {
            super("test storage", options, timer);
            this.timer = timer;
        }

        void awaitCall() throws InterruptedException {
            assertThat(calls.poll(HANG_SECONDS, TimeUnit.SECONDS)).isNotNull();
        }

        void awaitInterrupt() throws InterruptedException {
            assertThat(interrupts.poll(HANG_SECONDS, TimeUnit.SECONDS)).isNotNull();
        }

        void awaitClosed() throws InterruptedException {
            assertThat(closed.poll(HANG_SECONDS, TimeUnit.SECONDS)).isNotNull();
        }

        private void awaitGate(String call) {
            peakRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
            calls.add(call);
            boolean open = false;
            while (!open) {
                try {
                    gate.await();
                    open = true;
                } catch (InterruptedException e) {
                    interrupts.add(call);
                }
            }
            running.decrementAndGet();
        }

        @Override
        public StorageTraits traits() {
            return new StorageTraits(true, 1, 1, false);
        }

        @Override
        protected void put(ChunkName chunk, ByteBuf bytes) throws IOException {
            awaitGate("put");
            if (chunk.name().equals("fails")) {
                throw new IOException("simulated disk failure");
            }
            if (chunk.name().equals("breaks")) {
                throw new IllegalStateException("simulated bug");
            }
            bytes.getByte(bytes.readerIndex());
        }

        @Override
        protected OpenChunk create(ChunkName chunk) {
            if (chunk.name().equals("gated")) {
                awaitGate("create");
            }
            return new OpenChunk() {
                @Override
                public void append(long offset, ByteBuf bytes) {
                    awaitGate("append");
                }

                @Override
                public void seal(long length) {
                    awaitGate("seal");
                }

                @Override
                public void close() {
                    closes.incrementAndGet();
                    closed.add(chunk.name());
                }
            };
        }

        @Override
        protected void read(ChunkName chunk, long offset, ByteBuf into) {
            read.add(into);
            awaitGate("read");
            into.writeZero(into.writableBytes());
        }

        @Override
        protected long length(ChunkName chunk) {
            return 0;
        }

        @Override
        protected long seal(ChunkName chunk) {
            return 0;
        }

        @Override
        protected void delete(ChunkName chunk) {}

        @Override
        protected ChunkPage list(List<String> prefix, @Nullable String from, int limit) {
            return new ChunkPage(List.of(), null);
        }

        @Override
        protected void closeBackend() {}

        @Override
        protected StorageException translateException(String operation, IOException cause) {
            return new StorageException(Kind.UNAVAILABLE, operation + ": " + cause.getMessage(), cause);
        }
    }
}
