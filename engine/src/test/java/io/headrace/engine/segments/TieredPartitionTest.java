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
    void files() {
        try (ChunkStorage storage = fileStorage()) {
            TieredPartition.live(storage);
        }
    }

    @ParameterizedTest
    @EnumSource
    void filesThatFail(FaultyChunkStorage.Fault fault) {
        try (ChunkStorage storage = new FaultyChunkStorage(fileStorage(), 7, fault)) {
            TieredPartition.live(storage);
        }
    }

    @Test
    void dataMayBeSkippedWhileItMoves() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.openMirrored("a/b/0");
            int begin = 0;
            for (int round = 0; round < 30; round++) {
                for (int i = 0; i <= round % 7; i++) {
                    partition.append("a/b/0", 40_000);
                }
                if (round % 5 == 0) {
                    partition.untilFlushed();
                }
                begin = partition.skip("a/b/0", 1 + 50_000 * (round % 3));
                if (round % 4 == 0) {
                    partition.crash();
                    partition.open("a/b/0");
                }
                partition.append("a/b/0", 100_000);
                partition.check("a/b/0", begin);
            }
            partition.untilFlushed();
            partition.crash();
            partition.check("a/b/0", begin);
            partition.ask(new SegmentCommand.Delete("a/b/0"));
            partition.until("all chunks are deleted", () -> partition.status.chunks() == 0);
        }
    }

    @Test
    void withoutStorageEverythingStaysInTheLogUnlessSomeHasLeftIt() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(null)) {
            partition.open("a/b/0");
            for (int i = 0; i < 20; i++) {
                partition.append("a/b/0", 100_000);
            }
            partition.until(
                    "all data is reported as unflushed",
                    () -> partition.status.logBytes() == partition.length("a/b/0"));
            assertThat(partition.status.state()).isEqualTo(TierStatus.State.NONE);
            partition.crashInto(null);
            partition.check("a/b/0", 0);
            partition.crashInto(storage);
            partition.untilFlushed();
            partition.crashInto(null);
            partition.until(
                    "the storage mismatch is detected",
                    () -> partition.status.state() == TierStatus.State.WRONG_STORAGE);
            assertThat(partition.status.problem()).contains("started without long-term storage");
            partition.crashInto(storage);
            partition.check("a/b/0", 0);
        }
    }

    @Test
    void aLittleDataOfAQuietSegmentDoesNotKeepTheLogOfABusyOne() {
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
            partition.until("most of the log is truncated", () -> partition.framesKept() < frames / 2);
            partition.check("a/b/quiet", 0);
        }
    }

    @Test
    void dataStaysInTheLogUntilItsRoomIsWanted() {
        TierOptions options = new TierOptions(true, 64 << 20, TimeUnit.HOURS.toMillis(1), 1 << 30, TierLimits.DEFAULT);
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
            partition.ask(new SegmentCommand.Delete("a/b/gone"));
            int all = partition.length("a/b/quiet") + partition.length("a/b/busy");
            partition.until("all data is reported as unflushed", () -> partition.status.logBytes() == all);
            assertThat(partition.status.chunks()).isZero();

            partition.crash();
            partition.open("a/b/quiet");
            partition.open("a/b/busy");
            partition.reclaimBelow(partition.lastFrame() - frames / 2);
            partition.until(
                    "the data blocking reclamation is flushed",
                    () -> partition.status.chunks() > 0 && partition.status.logBytes() < all - frames / 2 * (64 << 10));
            partition.append("a/b/busy", 100);
            partition.until("the log is truncated", () -> partition.framesKept() < frames);
            partition.check("a/b/quiet", 0);
            partition.check("a/b/busy", 0);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oldDataThatWasMergedBehindYoungerDataMovesWhenItsRoomIsWanted(boolean isRestarted) {
        TierOptions options = new TierOptions(true, 64 << 20, TimeUnit.HOURS.toMillis(1), 1 << 30, TierLimits.DEFAULT);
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
            partition.until(
                    "the data is flushed", () -> partition.status.chunks() > 0 && partition.status.logBytes() == 0);
            partition.check("a/b/target", 0);
        }
    }

    @Test
    void newDataMovesWhileItIsInMemoryThoughOlderDataHasToBeReadBack() {
        TierOptions options = new TierOptions(true, 64 << 10, 1, 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(storage, options)) {
            partition.open("a/b/busy");
            int frames = 400;
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/busy", 64 << 10);
            }
            partition.crash();
            partition.open("a/b/busy");
            partition.until(
                    "the storage identity is verified", () -> partition.status.state() == TierStatus.State.RUNNING);
            int read = partition.framesRead();
            partition.reclaimBelow(Long.MAX_VALUE);
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/busy", 64 << 10);
                // Flush two frames per appended frame; otherwise new frames would be evicted.
                long left = frames - i + 32L;
                partition.until("the storage keeps up", () -> partition.status.logBytes() < left * (64 << 10));
            }
            partition.untilFlushed();
            assertThat(partition.framesRead() - read)
                    .as("mostly pre-crash frames are reloaded")
                    .isBetween(frames / 2, frames + frames / 4);
            partition.check("a/b/busy", 0);
        }
    }

    @Test
    void onlyNewDataMovesWhileNobodyNeedsTheRoomOfOlderData() {
        TierOptions options = new TierOptions(true, 64 << 10, 1, 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(storage, options)) {
            partition.open("a/b/busy");
            partition.open("a/b/small");
            int frames = 100;
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/busy", 64 << 10);
            }
            partition.crash();
            partition.open("a/b/busy");
            partition.open("a/b/small");
            // Data appended before tiering has started is treated as old.
            partition.until(
                    "the storage identity is verified", () -> partition.status.state() == TierStatus.State.RUNNING);
            int read = partition.framesRead();
            partition.reclaimBelow(1);
            partition.append("a/b/small", 100);
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/busy", 64 << 10);
                // The first append only establishes where new data starts.
                partition.until("new data is flushed", () -> partition.status.logBytes() < (frames + 3L) * (64 << 10));
            }
            assertThat(partition.status.logBytes()).isGreaterThan((long) frames * (64 << 10));
            assertThat(partition.framesRead()).isEqualTo(read);

            partition.reclaimBelow(Long.MAX_VALUE);
            partition.untilFlushed();
            partition.check("a/b/busy", 0);
            partition.check("a/b/small", 0);
        }
    }

    /** The transaction exceeds the flush size, but would be flushed only if its data became the oldest in the log. */
    @Test
    void anAbortedTransactionNeverMovesFromALogThatIsNearlyFull() {
        String transaction = "a/b/busy#transaction.00000000000000000000000000000001";
        TierOptions options = new TierOptions(true, 64 << 10, 1, 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(storage, options)) {
            partition.open("a/b/busy");
            partition.open(transaction);
            partition.until(
                    "the storage identity is verified", () -> partition.status.state() == TierStatus.State.RUNNING);
            partition.reclaimBelow(1);
            for (int i = 0; i < 20; i++) {
                partition.append(transaction, 128 << 10);
                partition.append("a/b/busy", 64 << 10);
                partition.until(
                        "the parent segment is flushed",
                        () -> partition.status.logBytes() == partition.length(transaction));
            }
            partition.ask(new SegmentCommand.Delete(transaction));
            partition.reclaimBelow(Long.MAX_VALUE);
            partition.untilFlushed();
            assertThat(partition.status.chunks()).isOne();
            partition.check("a/b/busy", 0);
        }
    }

    @Test
    void aSegmentThatWantsTinyChunksDoesNotKeepTheLogEither() {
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
            partition.until("most of the log is truncated", () -> partition.framesKept() < frames / 2);
            partition.check("a/b/tiny", 0);
        }
    }

    @Test
    void aPartitionThatHasBecomeQuietKeepsLittleOfItsLog() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            int frames = 500;
            for (int i = 0; i < frames; i++) {
                partition.append("a/b/0", 100);
            }
            partition.until("most of the log is truncated", () -> partition.framesKept() < frames / 2);
            partition.crash();
            partition.check("a/b/0", 0);
        }
    }

    @Test
    void aFrameIsNotReadBackAnewForEachSegmentThatHasALittleInIt() {
        int segments = 100;
        int rounds = 40;
        // Allow enough memory for all batches; otherwise frames are reloaded for the data that did not fit.
        TierLimits limits = new TierLimits(256 << 10, 16 << 20, 1 << 20, 4, 2, 200, 3);
        TierOptions options = new TierOptions(64 << 10, 20, 1 << 20, limits);
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = TieredPartition.inLockstep(null, options)) {
            IntStream.range(0, segments).forEach(i -> partition.open("a/b/" + i));
            for (int round = 0; round < rounds; round++) {
                IntStream.range(0, segments).forEach(i -> partition.append("a/b/" + i, 1_000));
            }
            partition.idleSegments = 2 * segments;
            partition.crashInto(storage);
            int before = partition.framesRead();
            partition.untilFlushed();
            // Reloading frames per segment would take about 80 times as many reads.
            assertThat(partition.framesRead() - before).isBetween(segments * rounds / 2, segments * rounds * 5 / 4);
            partition.check("a/b/0", 0);
            partition.check("a/b/" + (segments - 1), 0);
        }
    }

    @Test
    void dataThatCannotBeCopiedIsMovedByTheNextOwner() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(null)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.crashInto(storage);
            partition.refusesMemory = true;
            partition.until("the partition is lost", () -> partition.isLost);
            partition.crash();
            partition.untilFlushed();
            partition.check("a/b/0", 0);
        }
    }

    @Test
    void aReadWaitsForMemory() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.untilFlushed();
            partition.crash();
            partition.refusesMemory = true;
            partition.check("a/b/0", 0);
            assertThat(partition.refusesMemory).isFalse();
        }
    }

    @Test
    void aReadThatWaitsIsAMissAndTheNextOneAHit() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.untilFlushed();
            partition.crash();
            partition.check("a/b/0", 0);
            partition.until("the miss is reported", () -> partition.status.misses() == 1);
            assertThat(partition.status.hits()).isZero();
            partition.check("a/b/0", 0);
            partition.until("the hit is reported", () -> partition.status.hits() == 1);
            assertThat(partition.status.misses()).isEqualTo(1);
        }
    }

    /** A receiver that has capacity when its read is deferred, but throws when the read is re-executed. */
    private static final class FailingReceiver extends Rig.Answer implements ReplyRoom {
        private boolean asked;

        @Override
        public int bytes() {
            if (asked) {
                throw new IllegalStateException("injected failure");
            }
            asked = true;
            return 1;
        }

        @Override
        public void taken(int bytes) {}
    }

    @Test
    void aReadThatFailsCostsThoseBehindItNothing() {
        try (ChunkStorage storage = fileStorage();
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.untilFlushed();
            partition.crash();
            SegmentCommand read = new SegmentCommand.Read("a/b/0", 0, 100_000, Rig.CONNECTION);
            Rig.Answer failing = partition.begin(read, new FailingReceiver());
            Rig.Answer behind = partition.begin(read);
            partition.until("both reads complete", () -> !failing.isPending() && !behind.isPending());
            assertThat(failing.lost).isNotNull();
            assertThat(behind.data).isEqualTo(partition.expected("a/b/0"));
        }
    }

    @Test
    void readsThatWaitForTheStorageEndWithTheirConnection() {
        try (ChunkStorage storage = unreadable(fileStorage());
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.untilFlushed();
            partition.crash();
            SegmentCommand read = new SegmentCommand.Read("a/b/0", 0, 100_000, Rig.CONNECTION);
            Rig.Answer first = partition.begin(read);
            partition.until("the first read is waiting", () -> partition.status.misses() == 1);
            List<Rig.Answer> others = IntStream.range(0, Connections.MAX_WAITING_READS)
                    .mapToObj(i -> partition.begin(read))
                    .toList();
            partition.until("the oldest read is evicted", () -> !first.isPending());
            assertThat(first.data).isEmpty();
            assertThat(others).allMatch(Rig.Answer::isPending);
            partition.begin(new SegmentCommand.Disconnected(Rig.CONNECTION));
            assertThat(others).allMatch(other -> other.lost != null);
        }
    }

    /** Wraps a storage so that all reads fail. */
    private static ChunkStorage unreadable(ChunkStorage storage) {
        return (ChunkStorage) Proxy.newProxyInstance(
                ChunkStorage.class.getClassLoader(), new Class<?>[] {ChunkStorage.class}, (self, method, arguments) -> {
                    if (!method.getName().equals("read")) {
                        return method.invoke(storage, arguments);
                    }
                    ((ByteBuf) arguments[2]).release();
                    refuse(arguments[3], arguments[4]);
                    return null;
                });
    }

    private static void refuse(Object executor, Object callback) {
        StorageException refusal = new StorageException(Kind.UNAVAILABLE, "injected failure");
        ((CallbackExecutor) executor).execute(() -> ((Callback<?>) callback).failed(refusal));
    }

    @Test
    void aChunkThatCannotBeDeletedKeepsNoOtherFromBeing() {
        List<Object> kept = new ArrayList<>();
        try (ChunkStorage storage = keepingTheFirst(fileStorage(), kept);
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.until("the first segment is flushed", () -> partition.status.chunks() == 1);
            partition.ask(new SegmentCommand.Delete("a/b/0"));
            partition.until("deleting the first chunk fails", () -> !kept.isEmpty());
            partition.open("a/b/1");
            partition.append("a/b/1", 100_000);
            partition.until("the second segment is flushed", () -> partition.status.chunks() == 2);
            partition.ask(new SegmentCommand.Delete("a/b/1"));
            partition.until("the second chunk is deleted", () -> partition.status.chunks() == 1);
        }
    }

    /** Creates more orphans than fit in one listing page of 500. */
    @Test
    void norDoesOneThatAFormerOwnerHasLeft() throws IOException {
        try (ChunkStorage storage = keepingTheFirst(fileStorage(), new ArrayList<>());
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open("a/b/0");
            partition.append("a/b/0", 100_000);
            partition.untilFlushed();
            Path chunks = chunkDirectory();
            for (int number = 1_000; number <= 1_500; number++) {
                Files.createFile(chunks.resolve(number + "-0"));
            }
            partition.crash();
            partition.until("only the live chunk and the undeletable orphan remain", () -> count(chunks) == 2);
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

    /** Wraps a storage so that the first chunk passed to delete can never be deleted. Adds its name to {@code kept}. */
    private static ChunkStorage keepingTheFirst(ChunkStorage storage, List<Object> kept) {
        return (ChunkStorage) Proxy.newProxyInstance(
                ChunkStorage.class.getClassLoader(), new Class<?>[] {ChunkStorage.class}, (self, method, arguments) -> {
                    if (!method.getName().equals("delete") || !(kept.isEmpty() || kept.contains(arguments[0]))) {
                        return method.invoke(storage, arguments);
                    }
                    kept.add(arguments[0]);
                    refuse(arguments[1], arguments[2]);
                    return null;
                });
    }

    private ChunkStorage fileStorage() {
        return ChunkStorages.open(directory.toUri());
    }
}
