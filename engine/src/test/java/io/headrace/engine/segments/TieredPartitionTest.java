/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.FaultyChunkStorage;
import io.headrace.tiering.OfflineStorage;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests flushing to and reading from file-based long-term storage. */
class TieredPartitionTest {
    @TempDir
    Path directory;

    @Test
    void runsLifecycleOnFileStorage() {
        try (ChunkStorage storage = fileStorage()) {
            TieredPartition.runLifecycle(storage);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void toleratesStorageFaults(FaultyChunkStorage.Fault fault) {
        try (ChunkStorage storage = new FaultyChunkStorage(fileStorage(), 7, fault)) {
            TieredPartition.runLifecycle(storage);
        }
    }

    @Test
    void supportsSkipDuringFlush() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.openMirrored("a/b/0");
            int begin = 0;
            for (int round = 0; round < 30; round++) {
                for (int i = 0; i <= round % 7; i++) {
                    partition.append("a/b/0", 40_000);
                }
                if (round % 5 == 0) {
                    partition.awaitFlushed();
                }
                begin = partition.skip("a/b/0", 1 + 50_000 * (round % 3));
                if (round % 4 == 0) {
                    partition.crash();
                    partition.open("a/b/0");
                }
                partition.append("a/b/0", 100_000);
                partition.assertContents("a/b/0", begin);
            }
            partition.awaitFlushed();
            partition.crash();
            partition.assertContents("a/b/0", begin);
            partition.execute(new SegmentCommand.Delete("a/b/0"));
            partition.runUntil("all chunks are deleted", () -> partition.status.chunks() == 0);
        }
    }

    @Test
    void flushesDataThatWasWrittenWithoutStorage() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(OfflineStorage.INSTANCE)) {
            partition.open("a/b/0");
            for (int i = 0; i < 20; i++) {
                partition.append("a/b/0", 100_000);
            }
            partition.runUntil(
                    "all data is reported as unflushed",
                    () -> partition.status.logBytes() == partition.length("a/b/0"));
            assertThat(partition.status.state()).isEqualTo(TierStatus.State.STARTING);
            partition.restartWith(OfflineStorage.INSTANCE);
            partition.assertContents("a/b/0", 0);
            partition.restartWith(storage);
            partition.awaitFlushed();
            partition.restartWith(storage);
            partition.assertContents("a/b/0", 0);
        }
    }

    @Test
    void flushesQuietSegmentToAllowLogTruncation() {
        TierOptions options = new TierOptions(64 << 10, TimeUnit.HOURS.toMillis(1), 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(storage, options)) {
            partition.open("a/b/quiet");
            partition.open("a/b/busy");
            partition.append("a/b/quiet", 100);
            // Half of this count exceeds the 100 frames that an idle partition may retain.
            int frames = 300;
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/busy", 64 << 10);
            }
            partition.runUntil("most of the log is truncated", () -> partition.retainedFrames() < frames / 2);
            partition.assertContents("a/b/quiet", 0);
        }
    }

    @Test
    void flushesEarlyWhenLogSpaceIsNeeded() {
        TierOptions options = new TierOptions(64 << 20, TimeUnit.HOURS.toMillis(1), 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(storage, options)) {
            partition.open("a/b/quiet");
            partition.open("a/b/busy");
            partition.open("a/b/gone");
            partition.append("a/b/quiet", 100);
            partition.append("a/b/gone", 100);
            int frames = 200;
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/busy", 64 << 10);
            }
            partition.execute(new SegmentCommand.Delete("a/b/gone"));
            int all = partition.length("a/b/quiet") + partition.length("a/b/busy");
            partition.runUntil("all data is reported as unflushed", () -> partition.status.logBytes() == all);
            assertThat(partition.status.chunks()).isZero();

            partition.crash();
            partition.open("a/b/quiet");
            partition.open("a/b/busy");
            partition.reclaimBelow(partition.lastFrame() - frames / 2);
            partition.runUntil(
                    "the data blocking reclamation is flushed",
                    () -> partition.status.chunks() > 0 && partition.status.logBytes() < all - frames / 2 * (64 << 10));
            partition.append("a/b/busy", 100);
            partition.runUntil("the log is truncated", () -> partition.retainedFrames() < frames);
            partition.assertContents("a/b/quiet", 0);
            partition.assertContents("a/b/busy", 0);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void flushesOlderMergedDataWhenSpaceIsNeeded(boolean isRestarted) {
        TierOptions options = new TierOptions(64 << 20, TimeUnit.HOURS.toMillis(1), 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(storage, options)) {
            partition.open("a/b/target");
            partition.open("a/b/source");
            partition.append("a/b/source", 100);
            long old = partition.lastFrame();
            partition.append("a/b/target", 100);
            partition.merge("a/b/target", "a/b/source");
            partition.append("a/b/target", 100);
            if (isRestarted) {
                partition.crash();
            }
            partition.reclaimBelow(old + 1);
            partition.runUntil(
                    "the data is flushed", () -> partition.status.chunks() > 0 && partition.status.logBytes() == 0);
            partition.assertContents("a/b/target", 0);
        }
    }

    @Test
    @Tag("long")
    void flushesNewDataFromMemoryWhileReloadingOldData() {
        TierOptions options = new TierOptions(64 << 10, 1, 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(OfflineStorage.INSTANCE, options)) {
            partition.open("a/b/busy");
            int frames = 400;
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/busy", 64 << 10);
            }
            partition.restartWith(storage);
            partition.open("a/b/busy");
            partition.runUntil(
                    "the storage identity is verified", () -> partition.status.state() == TierStatus.State.RUNNING);
            int read = partition.framesRead();
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/busy", 64 << 10);
                // Flush two frames per appended frame; otherwise new frames would be evicted.
                long left = frames - i + 32L;
                partition.runUntil("the storage keeps up", () -> partition.status.logBytes() < left * (64 << 10));
            }
            partition.awaitFlushed();
            assertThat(partition.framesRead() - read)
                    .as("mostly pre-crash frames are reloaded")
                    .isBetween(frames / 2, frames + frames / 4);
            partition.assertContents("a/b/busy", 0);
        }
    }

    /** The transaction exceeds the flush size, but would be flushed only if its data became old. */
    @Test
    void doesNotFlushAbortedTransactionBecauseOfItsSize() {
        String transaction = "a/b/busy#transaction.00000000000000000000000000000001";
        TierOptions options = new TierOptions(64 << 10, TimeUnit.HOURS.toMillis(1), 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(storage, options)) {
            partition.open("a/b/busy");
            partition.open(transaction);
            partition.runUntil(
                    "the storage identity is verified", () -> partition.status.state() == TierStatus.State.RUNNING);
            for (int i = 0; i < 4; i++) {
                partition.append(transaction, 128 << 10);
                partition.append("a/b/busy", 64 << 10);
                partition.runUntil(
                        "the parent segment is flushed",
                        () -> partition.status.logBytes() == partition.length(transaction));
            }
            partition.execute(new SegmentCommand.Delete(transaction));
            partition.reclaimBelow(Long.MAX_VALUE);
            partition.awaitFlushed();
            assertThat(partition.status.chunks()).isOne();
            partition.assertContents("a/b/busy", 0);
        }
    }

    @Test
    void truncatesLogDespiteTinyRolloverSize() {
        TierOptions options = new TierOptions(64 << 10, TimeUnit.HOURS.toMillis(1), 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(storage, options)) {
            partition.open("a/b/tiny", 10);
            partition.open("a/b/busy");
            int frames = 600;
            for (int i = 0; i < frames / 2; i++) {
                partition.append("a/b/tiny", 100);
                partition.append("a/b/busy", 64 << 10);
            }
            partition.runUntil("most of the log is truncated", () -> partition.retainedFrames() < frames / 2);
            partition.assertContents("a/b/tiny", 0);
        }
    }

    @Test
    void truncatesLogWhenPartitionIsIdle() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            int frames = 500;
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/0", 100);
            }
            partition.runUntil("most of the log is truncated", () -> partition.retainedFrames() < frames / 2);
            partition.crash();
            partition.assertContents("a/b/0", 0);
        }
    }

    @Test
    @Tag("long")
    void reloadsEachFrameOnceForAllSegments() {
        int segments = 100;
        int rounds = 40;
        // Allow enough memory for all batches; otherwise frames are reloaded for the data that did not fit.
        TierLimits limits = new TierLimits(256 << 10, 16 << 20, 1 << 20, 4, 2, 200, 3);
        TierOptions options = new TierOptions(64 << 10, 20, 1 << 20, limits);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(OfflineStorage.INSTANCE, options)) {
            IntStream.range(0, segments).forEach(i -> partition.open("a/b/" + i));
            for (int round = 0; round < rounds; round++) {
                IntStream.range(0, segments).forEach(i -> partition.append("a/b/" + i, 1_000));
            }
            partition.idleSegments = 2 * segments;
            partition.restartWith(storage);
            int before = partition.framesRead();
            partition.awaitFlushed();
            // Reloading frames per segment would take about 80 times as many reads.
            assertThat(partition.framesRead() - before).isBetween(segments * rounds / 2, segments * rounds * 5 / 4);
            partition.assertContents("a/b/0", 0);
            partition.assertContents("a/b/" + (segments - 1), 0);
        }
    }

    @Test
    void resumesFlushOnNextOwnerAfterOutOfMemory() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(OfflineStorage.INSTANCE)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.restartWith(storage);
            partition.failNextAllocation = true;
            partition.runUntil("the partition is lost", () -> partition.isLost);
            partition.crash();
            partition.awaitFlushed();
            partition.assertContents("a/b/0", 0);
        }
    }

    @Test
    void retriesReadAfterAllocationFailure() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.awaitFlushed();
            partition.crash();
            partition.failNextAllocation = true;
            partition.assertContents("a/b/0", 0);
            assertThat(partition.failNextAllocation).isFalse();
        }
    }

    @Test
    void countsCacheMissThenHit() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.awaitFlushed();
            partition.crash();
            partition.assertContents("a/b/0", 0);
            partition.runUntil("the miss is reported", () -> partition.status.misses() == 1);
            assertThat(partition.status.hits()).isZero();
            partition.assertContents("a/b/0", 0);
            partition.runUntil("the hit is reported", () -> partition.status.hits() == 1);
            assertThat(partition.status.misses()).isEqualTo(1);
        }
    }

    /** A receiver that has capacity when its read is deferred, but throws when the read is re-executed. */
    private static final class FailingReceiver extends SegmentsTestRig.ReplyCaptor implements ReplyCapacity {
        private boolean called;

        @Override
        public int availableBytes() {
            if (called) {
                throw new IllegalStateException("injected failure");
            }
            called = true;
            return 1;
        }

        @Override
        public void reserve(int bytes) {}
    }

    @Test
    void isolatesFailedReadFromOtherWaiters() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.awaitFlushed();
            partition.crash();
            SegmentCommand read = new SegmentCommand.Read("a/b/0", 0, 100_000, SegmentsTestRig.CONNECTION);
            SegmentsTestRig.ReplyCaptor failing = partition.submit(read, new FailingReceiver());
            SegmentsTestRig.ReplyCaptor next = partition.submit(read);
            partition.runUntil("both reads complete", () -> !failing.isPending() && !next.isPending());
            assertThat(failing.lost).isNotNull();
            assertThat(next.data).isEqualTo(partition.expected("a/b/0"));
        }
    }

    @Test
    void failsPendingChunkReadsOnDisconnect() {
        try (ChunkStorage storage = withFailingReads(fileStorage());
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.awaitFlushed();
            partition.crash();
            SegmentCommand read = new SegmentCommand.Read("a/b/0", 0, 100_000, SegmentsTestRig.CONNECTION);
            SegmentsTestRig.ReplyCaptor first = partition.submit(read);
            partition.runUntil("the first read is waiting", () -> partition.status.misses() == 1);
            List<SegmentsTestRig.ReplyCaptor> others = IntStream.range(0, BindingRegistry.MAX_WAITING_READS)
                    .mapToObj(i -> partition.submit(read))
                    .toList();
            partition.runUntil("the oldest read is evicted", () -> !first.isPending());
            assertThat(first.data).isEmpty();
            assertThat(others).allMatch(SegmentsTestRig.ReplyCaptor::isPending);
            partition.submit(new SegmentCommand.Disconnected(SegmentsTestRig.CONNECTION));
            assertThat(others).allMatch(other -> other.lost != null);
        }
    }

    /** Wraps a storage so that all reads fail. */
    private static ChunkStorage withFailingReads(ChunkStorage storage) {
        return (ChunkStorage) Proxy.newProxyInstance(
                ChunkStorage.class.getClassLoader(), new Class<?>[] {ChunkStorage.class}, (self, method, arguments) -> {
                    if (!method.getName().equals("read")) {
                        return method.invoke(storage, arguments);
                    }
                    ((ByteBuf) arguments[2]).release();
                    injectFailure(arguments[3], arguments[4]);
                    return null;
                });
    }

    private static void injectFailure(Object executor, Object callback) {
        StorageException failure = new StorageException(Kind.UNAVAILABLE, "injected failure");
        ((CallbackExecutor) executor).execute(() -> ((Callback<?>) callback).failed(failure));
    }

    @Test
    void continuesDeletingAfterUndeletableChunk() {
        List<Object> undeletable = new ArrayList<>();
        try (ChunkStorage storage = withUndeletableChunk(fileStorage(), undeletable);
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.runUntil("the first segment is flushed", () -> partition.status.chunks() == 1);
            partition.execute(new SegmentCommand.Delete("a/b/0"));
            partition.runUntil("deleting the first chunk fails", () -> !undeletable.isEmpty());
            partition.open("a/b/1");
            partition.append("a/b/1", 100_000);
            partition.runUntil("the second segment is flushed", () -> partition.status.chunks() == 2);
            partition.execute(new SegmentCommand.Delete("a/b/1"));
            partition.runUntil("the second chunk is deleted", () -> partition.status.chunks() == 1);
        }
    }

    /** Creates more orphans than fit in one listing page of 500. */
    @Test
    void continuesDeletingAfterUndeletableOrphan() throws IOException {
        try (ChunkStorage storage = withUndeletableChunk(fileStorage(), new ArrayList<>());
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.awaitFlushed();
            Path chunks = chunkDirectory();
            for (int number = 1_000; number <= 1_500; number++) {
                Files.createFile(chunks.resolve(number + "-0"));
            }
            partition.crash();
            partition.runUntil("only the live chunk and the undeletable orphan remain", () -> count(chunks) == 2);
        }
    }

    private Path chunkDirectory() throws IOException {
        try (DirectoryStream<Path> found = Files.newDirectoryStream(directory, "segments-*")) {
            return found.iterator().next();
        }
    }

    private static int count(Path chunks) {
        return Objects.requireNonNull(chunks.toFile().list()).length;
    }

    /** Wraps a storage so that the first chunk passed to delete can never be deleted. Adds its name to {@code undeletable}. */
    private static ChunkStorage withUndeletableChunk(ChunkStorage storage, List<Object> undeletable) {
        return (ChunkStorage) Proxy.newProxyInstance(
                ChunkStorage.class.getClassLoader(), new Class<?>[] {ChunkStorage.class}, (self, method, arguments) -> {
                    if (!method.getName().equals("delete")
                            || !(undeletable.isEmpty() || undeletable.contains(arguments[0]))) {
                        return method.invoke(storage, arguments);
                    }
                    undeletable.add(arguments[0]);
                    injectFailure(arguments[1], arguments[2]);
                    return null;
                });
    }

    private ChunkStorage fileStorage() {
        return ChunkStorages.open(directory.toUri());
    }
}
