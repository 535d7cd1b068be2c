/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionListener;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.segments.tier.InlineLimits;
import io.headrace.engine.segments.tier.TierBudgets;
import io.headrace.engine.segments.tier.TierContext;
import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.testkit.runner.HangLimit;
import io.headrace.tiering.ChunkStorage;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * A test partition with an in-memory log and a real long-term storage that responds from its own threads. The event
 * loop runs on the test thread while the test waits. Records all acknowledged data for verification.
 */
final class TieredPartition implements AutoCloseable {
    static final String FIRST = "a/b/0";
    static final String SECOND = "a/b/1";
    /** Exceeds the checkpoint interval, for which the sources of a join can await their deletion. */
    private static final long TIMEOUT_SECONDS = HangLimit.HANG_SECONDS;

    private static final long TICK_MILLIS = 10;
    static final long BLOCK_CACHE_BYTES = 4 << 20;
    static final TierOptions OPTIONS =
            new TierOptions(64 << 10, 20, 1 << 20, new TierLimits(256 << 10, 512 << 10, 1 << 20, 4, 2, 200, 3));

    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    final MemoryLog log = new MemoryLog(tasks);
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);

    /** Whether the next direct buffer allocation fails. */
    boolean failNextAllocation;

    /** Whether the partition was lost because of a failed allocation. */
    boolean isLost;

    private ChunkStorage storage;
    private final TierOptions options;
    private final TierBudgets blocks;
    private final boolean inLockstep;

    /** Virtual time in lockstep mode. Advances only while the event loop is idle. */
    private long virtualMillis = 1_000_000;

    private final Random random = new Random(7);
    private final Map<String, ByteArrayOutputStream> contents = new HashMap<>();
    private final Map<String, Long> numbers = new HashMap<>();
    TierStatus status = TierStatus.NEW;

    /** Number of idle segments that the next owner keeps in memory. */
    int idleSegments = 2;

    /** The limits of the next owner. */
    InlineLimits inlineLimits = InlineLimits.of(0);

    boolean mayInline = true;

    private Partition<SegmentCommand, SegmentReply> partition;
    private boolean serving;

    TieredPartition(ChunkStorage storage) {
        this(storage, OPTIONS, TierBudgets.ofBlockCache(BLOCK_CACHE_BYTES));
    }

    TieredPartition(ChunkStorage storage, TierOptions options, TierBudgets blocks) {
        this(storage, options, blocks, false);
    }

    /** Creates a partition whose task order is independent of storage and test speed, for tests that assert counts. */
    static TieredPartition inLockstep(ChunkStorage storage, TierOptions options) {
        return inLockstep(storage, options, BLOCK_CACHE_BYTES);
    }

    static TieredPartition inLockstep(ChunkStorage storage, TierOptions options, long blockCacheBytes) {
        return new TieredPartition(storage, options, TierBudgets.ofBlockCache(blockCacheBytes), true);
    }

    private TieredPartition(ChunkStorage storage, TierOptions options, TierBudgets blocks, boolean inLockstep) {
        this.inLockstep = inLockstep;
        this.storage = storage;
        this.options = options;
        this.blocks = blocks;
        partition = start();
    }

    private Partition<SegmentCommand, SegmentReply> start() {
        serving = false;
        status = TierStatus.NEW;
        Loop loop = new Loop() {
            @Override
            public void execute(Runnable task) {
                tasks.add(task);
            }

            @Override
            public boolean inLoop() {
                return true;
            }
        };
        PartitionListener listener = new PartitionListener() {
            @Override
            public void serving() {
                serving = true;
            }

            @Override
            public void onFailure(Throwable cause) {
                if (!(cause instanceof OutOfMemoryError)) {
                    throw new AssertionError("partition was lost unexpectedly", cause);
                }
                isLost = true;
            }
        };
        SegmentsTestRig.ReplyCaptor ignored = new SegmentsTestRig.ReplyCaptor();
        SegmentsMachine machine = new SegmentsMachine(
                failingAllocator(),
                LoadOptions.DEFAULT,
                SegmentLoadListener.NONE,
                new TierContext(
                        "segments-0",
                        inLockstep ? LockstepStorage.of(storage, tasks::add) : storage,
                        tasks::add,
                        command -> tasks.add(() -> partition.submit(command, ignored)),
                        options,
                        blocks,
                        inlineLimits,
                        () -> mayInline,
                        now -> status = now),
                SegmentMemoryLimits.ofIdle(idleSegments));
        PartitionOptions bounds = new PartitionOptions(4, 8 << 20, 2 << 20, 1 << 20, 1000);
        Partition<SegmentCommand, SegmentReply> fresh =
                new Partition<>("segments-0", machine, log, log, loop, this::now, new Random(1), bounds, listener);
        partition = fresh;
        fresh.start();
        runUntil("the partition is serving", () -> serving);
        return fresh;
    }

    private ByteBufAllocator failingAllocator() {
        return (ByteBufAllocator) Proxy.newProxyInstance(
                ByteBufAllocator.class.getClassLoader(),
                new Class<?>[] {ByteBufAllocator.class},
                (self, method, arguments) -> {
                    if (failNextAllocation && method.getName().equals("directBuffer")) {
                        failNextAllocation = false;
                        throw new OutOfMemoryError("injected failure");
                    }
                    return method.invoke(allocator, arguments);
                });
    }

    long now() {
        return inLockstep ? virtualMillis : System.currentTimeMillis();
    }

    /** Runs the event loop until the condition is true. */
    void runUntil(String description, BooleanSupplier condition) {
        long deadline = now() + TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS);
        long nextTick = now();
        while (!condition.getAsBoolean()) {
            if (now() > deadline) {
                throw new AssertionError("timed out waiting until " + description + "; " + status);
            }
            if (now() >= nextTick && serving) {
                partition.tick();
                nextTick = now() + TICK_MILLIS;
            }
            runNextTask();
        }
    }

    /** Runs all queued tasks. In lockstep mode, this completes all storage calls. */
    void runUntilIdle() {
        runUntil("the event loop is idle", tasks::isEmpty);
    }

    private void runNextTask() {
        Runnable task;
        try {
            task = tasks.poll(inLockstep ? 0 : TICK_MILLIS / 2, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        if (task != null) {
            task.run();
        } else {
            virtualMillis += TICK_MILLIS;
        }
    }

    /** Crashes the current owner and starts a new one. */
    void crash() {
        partition.abort("crash");
        log.crash();
        partition = start();
    }

    /** Crashes the current owner and starts a new one with the given storage. */
    void restartWith(ChunkStorage next) {
        storage = next;
        crash();
    }

    /** Crashes the current owner and starts one that stores small flushes in rows. */
    void enableInlineData(InlineLimits limits) {
        inlineLimits = limits;
        crash();
    }

    /** Submits a command without waiting for the reply. */
    SegmentsTestRig.ReplyCaptor submit(SegmentCommand command) {
        return submit(command, new SegmentsTestRig.ReplyCaptor());
    }

    SegmentsTestRig.ReplyCaptor submit(SegmentCommand command, SegmentsTestRig.ReplyCaptor result) {
        partition.submit(command, result);
        return result;
    }

    SegmentsTestRig.ReplyCaptor execute(SegmentCommand command) {
        SegmentsTestRig.ReplyCaptor result = submit(command);
        runUntil(command + " completes", () -> !result.isPending());
        assertThat(result.lost).isNull();
        return result;
    }

    private ByteArrayOutputStream content(String segment) {
        return Objects.requireNonNull(contents.get(segment));
    }

    void open(String segment) {
        open(segment, 0);
    }

    void open(String segment, long rolloverBytes) {
        if (!contents.containsKey(segment)) {
            execute(new SegmentCommand.Create(segment, 0, 0, rolloverBytes));
            contents.put(segment, new ByteArrayOutputStream());
        }
        execute(new SegmentCommand.SetupAppend(segment, SegmentsTestRig.WRITER, SegmentsTestRig.CONNECTION));
    }

    /** Creates a mirrored segment whose mirror is the default test writer. */
    void openMirrored(String segment) {
        SegmentCommand.Create create = new SegmentCommand.Create(segment, 0, 0, 0);
        execute(new SegmentCommand.CreateMirrored(create, SegmentsTestRig.WRITER));
        contents.put(segment, new ByteArrayOutputStream());
        open(segment);
    }

    /** Skips the given number of bytes past the end of a mirrored segment and returns the new start offset. */
    int skip(String segment, int bytes) {
        content(segment).writeBytes(new byte[bytes]);
        int offset = length(segment);
        assertThat(execute(new SegmentCommand.Skip(segment, SegmentsTestRig.WRITER, offset)).reply)
                .isEqualTo(SegmentReply.Ok.INSTANCE);
        return offset;
    }

    void append(String segment, int bytes) {
        byte[] data = new byte[bytes];
        random.nextBytes(data);
        long number = numbers.merge(segment, 1L, Long::sum);
        assertThat(execute(SegmentsTestRig.appendCommand(segment, number, data)).reply)
                .isInstanceOf(SegmentReply.Appended.class);
        content(segment).writeBytes(data);
    }

    void merge(String target, String source) {
        assertThat(execute(new SegmentCommand.MergeBatch(target, List.of(source))).reply)
                .isInstanceOf(SegmentReply.Merged.class);
        content(target).writeBytes(content(source).toByteArray());
        contents.remove(source);
    }

    /** Asserts that all acknowledged data from the given offset can be read back. */
    void assertContents(String segment, int from) {
        byte[] expected = expected(segment);
        int offset = from;
        while (offset < expected.length) {
            SegmentsTestRig.ReplyCaptor result =
                    execute(new SegmentCommand.Read(segment, offset, 1 << 20, SegmentsTestRig.CONNECTION));
            byte[] data = result.data;
            if (data == null) {
                throw new AssertionError("expected data at offset " + offset + ", got " + result.reply);
            }
            for (int i = 0; i < data.length; i++) {
                if (data[i] != expected[offset + i]) {
                    throw new AssertionError("data mismatch at offset " + (offset + i) + " of " + segment);
                }
            }
            offset += data.length;
        }
    }

    /** Returns the segment's acknowledged data. */
    byte[] expected(String segment) {
        return content(segment).toByteArray();
    }

    /** Returns the buffer memory used by the state machine, in bytes. */
    long memoryBytes() {
        return allocator.metric().usedDirectMemory() + allocator.metric().usedHeapMemory();
    }

    int length(String segment) {
        return content(segment).size();
    }

    void awaitFlushed() {
        runUntil(
                "all data is flushed",
                () -> status.state() == TierStatus.State.RUNNING
                        && status.logBytes() == 0
                        && status.chunks() + status.inlineBytes() > 0);
    }

    /** Stops committing frames, or resumes for later ones. */
    void pauseLog(boolean paused) {
        log.paused = paused;
    }

    /** Returns a copy of the current state, as a checkpoint would restore it. */
    SegmentsMachine copyState() {
        runUntilIdle();
        SegmentsMachine copy = new SegmentsMachine(ByteBufAllocator.DEFAULT);
        AtomicBoolean isRestored = new AtomicBoolean();
        log.restore(copy, () -> isRestored.set(true));
        runUntil("the state is copied", isRestored::get);
        return copy;
    }

    /** Returns the oldest frame retained in the log. */
    long firstFrame() {
        return log.firstFrame();
    }

    /** Returns the newest durable frame. */
    long lastFrame() {
        return log.lastDurable();
    }

    /** Requests that log space below the given frame be reclaimed. */
    void reclaimBelow(long frame) {
        log.reclaimBelow = frame;
    }

    /** Returns the number of frames retained in the log. */
    long retainedFrames() {
        return log.lastDurable() - log.firstFrame() + 1;
    }

    /** Returns the number of frames read back from the log, including repeated reads. */
    int framesRead() {
        return log.reads;
    }

    void openBoth() {
        open(FIRST);
        open(SECOND);
    }

    /** Repeatedly appends a large block to the first segment and a small one to the second. */
    void appendToBoth(int times) {
        for (int i = 0; i < times; i++) {
            append(FIRST, 100_000);
            append(SECOND, 1_000);
        }
    }

    /** Waits for a full flush, then verifies both segments before and after a crash. */
    void assertBothFlushed() {
        awaitFlushed();
        assertContents(FIRST, 0);
        assertContents(SECOND, 0);
        crash();
        assertContents(FIRST, 0);
        assertContents(SECOND, 0);
    }

    /** Runs appends, merges, truncations, deletions and crashes, verifying the data across both tiers. */
    static void runLifecycle(ChunkStorage storage) {
        try (TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.open("a/b/1");
            partition.open("a/b/2");
            for (int i = 0; i < 60; i++) {
                partition.append("a/b/0", 30_000);
                partition.append("a/b/1", 1_000 + 100 * i);
                partition.append("a/b/2", 10);
            }
            partition.append("a/b/1", 2_500_000);
            String transaction = "a/b/0#transaction.00000000000000000000000000000001";
            partition.open(transaction);
            partition.append(transaction, 100_000);
            partition.awaitFlushed();
            partition.append(transaction, 50_000);
            partition.merge("a/b/0", transaction);
            partition.assertContents("a/b/0", 0);
            partition.crash();
            partition.open("a/b/0");
            partition.open("a/b/2");
            for (int i = 0; i < 40; i++) {
                partition.append("a/b/0", 20_000);
                partition.append("a/b/2", 20_000);
            }
            partition.assertContents("a/b/0", 0);
            partition.assertContents("a/b/1", 0);
            partition.assertContents("a/b/2", 0);
            partition.awaitFlushed();
            int cut = partition.length("a/b/0") - 30_001;
            assertThat(partition.execute(new SegmentCommand.Truncate("a/b/0", cut)).reply)
                    .isEqualTo(SegmentReply.Ok.INSTANCE);
            partition.execute(new SegmentCommand.Delete("a/b/1"));
            partition.crash();
            partition.assertContents("a/b/0", cut);
            partition.assertContents("a/b/2", 0);
            partition.runUntil("the log is truncated", () -> partition.firstFrame() > 1);
            partition.execute(new SegmentCommand.Delete("a/b/0"));
            partition.execute(new SegmentCommand.Delete("a/b/2"));
            partition.runUntil("all chunks are deleted", () -> partition.status.chunks() == 0);
        }
    }

    @Override
    public void close() {
        partition.abort("end of test");
    }
}
