/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.PartitionBudgets;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.tiering.StorageTraits;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests long-term storage edge cases that randomized simulations rarely reach. */
class TieringTest {
    private static final long MAX_STEPS = 1_000_000;
    private static final UUID WRITER = new UUID(1, 1);
    private static final Faults SLOW = new Faults(2_000_000, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    /** Maximum size of a single write. */
    private static final int WRITE_BYTES = 50_000;

    private static final TierOptions OPTIONS =
            new TierOptions(100_000, 50, 1 << 20, new TierLimits(WRITE_BYTES, 1 << 20, 1 << 20, 4, 4, 60_000, 2));
    private static final StorageTraits FILES = new StorageTraits(true, 4, 1, true);

    private final Simulation simulation = new Simulation(9);
    private SimulatedTier tier = new SimulatedTier(simulation, OPTIONS, FILES);
    private final SimulatedLogStore logs = new SimulatedLogStore(simulation, PooledByteBufAllocator.DEFAULT);
    private final SimulatedCheckpointStore checkpoints =
            new SimulatedCheckpointStore(simulation, PooledByteBufAllocator.DEFAULT);
    private final SimulatedPartition<SegmentCommand, SegmentReply> partition = new SimulatedPartition<>(
            simulation,
            "p0",
            logs,
            checkpoints,
            (loop, self) -> tier.machine(loop, self),
            new PartitionOptions(4, 8L << 20, 2L << 20, 1 << 20, 50));

    private final Random random = new Random(3);
    private long number;
    private SimulatedPartition<SegmentCommand, SegmentReply>.Owner owner = start();

    @AfterEach
    void tearDown() {
        partition.crashAll();
        simulation.runUntilIdle(MAX_STEPS);
        partition.checkAllCompleted();
    }

    private SimulatedPartition<SegmentCommand, SegmentReply>.Owner start() {
        tier.storage.checkOriginsAgainst(logs);
        var started = partition.start();
        simulation.runUntil(started::isServing, MAX_STEPS, "serving");
        return started;
    }

    private void restart() {
        owner.crash();
        owner = start();
        execute(new SegmentCommand.SetupAppend("a", WRITER, 1));
    }

    /** Captures a reply, including the data returned by a read. */
    private static final class CapturedReply implements ReplyTo<SegmentReply> {
        @Nullable
        SegmentReply reply;

        byte[] data = new byte[0];
        boolean isLost;

        @Override
        public void reply(SegmentReply arrived) {
            reply = arrived;
            if (arrived instanceof SegmentReply.Data read) {
                data = ByteBufUtil.getBytes(read.data());
                read.data().release();
            }
        }

        @Override
        public void lost(String reason) {
            isLost = true;
        }
    }

    private CapturedReply send(SegmentCommand command) {
        CapturedReply result = new CapturedReply();
        owner.submit(command, result);
        return result;
    }

    private CapturedReply execute(SegmentCommand command) {
        CapturedReply result = send(command);
        simulation.runUntil(() -> result.reply != null, MAX_STEPS, "reply to " + command);
        return result;
    }

    private void create(String segment) {
        execute(new SegmentCommand.Create(segment, 0, 0, 0));
        execute(new SegmentCommand.SetupAppend(segment, WRITER, 1));
    }

    private byte[] append(String segment, int bytes) {
        byte[] data = new byte[bytes];
        random.nextBytes(data);
        SegmentCommand append = new SegmentCommand.Append(
                segment, WRITER, 1, ++number, 1, SegmentCommand.UNCONDITIONAL, Unpooled.wrappedBuffer(data));
        assertThat(execute(append).reply).isInstanceOf(SegmentReply.Appended.class);
        return data;
    }

    private byte[] appendMany(String segment, int count) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int i = 0; i < count; i++) {
            all.writeBytes(append(segment, 1_000));
        }
        return all.toByteArray();
    }

    private byte[] read(String segment, int from, int length) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        while (all.size() < length) {
            byte[] data = execute(new SegmentCommand.Read(segment, from + all.size(), length - all.size(), 1)).data;
            assertThat(data).isNotEmpty();
            all.writeBytes(data);
        }
        return all.toByteArray();
    }

    private void settle() {
        awaitStatus();
        simulation.runUntil(tier::hasSettled, MAX_STEPS, "all data is in chunks");
    }

    /** Waits until the reported status is up to date. */
    private void awaitStatus() {
        simulation.runFor(200_000);
    }

    private int operationCount(String operation) {
        return tier.storage.operationCounts.getOrDefault(operation, 0);
    }

    /** Waits until a chunk write is in flight. */
    private void awaitWriteInFlight() {
        tier.storage.faults(SLOW);
        int creates = operationCount("create");
        simulation.runUntil(() -> operationCount("create") > creates, MAX_STEPS, "a chunk is created");
        simulation.runUntil(() -> tier.storage.writesInFlight() > 0, MAX_STEPS, "a write is in flight");
    }

    @Test
    void completesFinalFlushWithoutDelayWhileAppendsContinue() {
        create("a");
        tier = new SimulatedTier(simulation, new TierOptions(1 << 20, 3_600_000, 1 << 24, OPTIONS.limits()), FILES);
        restart();
        byte[] data = appendMany("a", 60);
        awaitStatus();
        assertThat(operationCount("write")).isZero();

        AtomicBoolean isFlushed = new AtomicBoolean();
        for (int poll = 0; poll < 100 && !isFlushed.get(); poll++) {
            append("a", 10);
            owner.flush(() -> isFlushed.set(true));
            simulation.runFor(10_000);
        }

        assertThat(isFlushed).isTrue();
        restart();
        assertThat(read("a", 0, data.length)).isEqualTo(data);
        assertThat(operationCount("read")).isPositive();
    }

    @Test
    void truncatesSegmentDuringFlush() {
        create("a");
        byte[] data = appendMany("a", 20);
        awaitWriteInFlight();
        execute(new SegmentCommand.Truncate("a", 5_500));
        settle();
        restart();
        assertThat(read("a", 5_500, 14_500)).isEqualTo(Arrays.copyOfRange(data, 5_500, 20_000));
    }

    @Test
    void mergesSegmentDuringSourceFlush() {
        create("a");
        create("a#transaction.00000000000000000000000000000001");
        byte[] data = appendMany("a#transaction.00000000000000000000000000000001", 20);
        awaitWriteInFlight();
        execute(new SegmentCommand.MergeBatch("a", List.of("a#transaction.00000000000000000000000000000001")));
        settle();
        restart();
        assertThat(read("a", 0, 20_000)).isEqualTo(data);
    }

    @Test
    void evictsUnflushedSegmentsDuringStorageOutage() {
        tier.storage.setUnavailable(true);
        List<byte[]> data = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            create("s" + i);
            data.add(append("s" + i, 100));
            owner.submitOneWay(new SegmentCommand.Disconnected(1));
        }
        simulation.runFor(1_000_000);
        assertThat(tier.hotSegments()).isLessThan(20);
        owner.crash();
        owner = start();
        simulation.runFor(1_000_000);
        assertThat(tier.hotSegments()).isLessThan(20);
        tier.storage.setUnavailable(false);
        settle();
        assertThat(tier.storage.names()).hasSize(100);
        for (int i = 0; i < 100; i++) {
            assertThat(read("s" + i, 0, 100)).isEqualTo(data.get(i));
        }
    }

    /** Otherwise the idle segment would block log truncation for as long as the other segments are busy. */
    @Test
    void flushesIdleSegmentWhileOthersAreBusy() {
        int others = 30;
        for (int i = 0; i < others; i++) {
            create("s" + i);
        }
        create("quiet");
        for (int i = 0; i < others; i++) {
            append("s" + i, 100);
        }
        append("quiet", 100);
        long frame = logs.durableFrame("p0");
        for (int i = 0; logs.firstFrame("p0") <= frame; i++) {
            assertThat(i).as("appends to other segments").isLessThan(20_000);
            append("s" + i % others, 100);
        }
    }

    @Test
    void deletesSegmentDuringFlush() {
        create("a");
        appendMany("a", 20);
        awaitWriteInFlight();
        execute(new SegmentCommand.Delete("a"));
        simulation.runUntil(() -> tier.storage.writesInFlight() == 0, MAX_STEPS, "the write completes");
        simulation.runUntil(() -> tier.storage.names().isEmpty(), MAX_STEPS, "all chunks are deleted");
        settle();
    }

    /** With many segments, a few deletions per tick could not keep up with chunk creation. */
    @Test
    void deletesManyChunksInFewTicks() {
        int segments = 240;
        for (int i = 0; i < segments; i++) {
            create("s" + i);
            append("s" + i, 100);
        }
        settle();
        assertThat(tier.storage.names()).hasSize(segments);
        partition.setTickFactor(100);
        for (int i = 0; i < segments; i++) {
            execute(new SegmentCommand.Delete("s" + i));
        }
        simulation.runFor(40_000_000);
        assertThat(tier.storage.names()).isEmpty();
    }

    @Test
    void deletesOrphanedChunksAfterCrash() {
        create("a");
        byte[] data = appendMany("a", 20);
        awaitWriteInFlight();
        restart();
        settle();
        assertThat(tier.storage.names()).hasSize(1);
        assertThat(read("a", 0, 20_000)).isEqualTo(data);
    }

    /**
     * A paused owner does not detect that it was replaced, and keeps writing chunks until the log rejects an append.
     */
    @Test
    void ignoresAndDeletesChunksFromStaleOwner() {
        List<String> segments = List.of("a", "b", "c", "d", "e", "f");
        Map<String, byte[]> contents = new HashMap<>();
        for (String segment : segments) {
            create(segment);
            contents.put(segment, appendMany(segment, 20));
        }
        awaitWriteInFlight();
        var old = owner;
        old.pause(20_000_000);
        simulation.runFor(5_000_000);
        tier.storage.faults(Faults.NONE);
        owner = start();
        settle();
        List<String> known = tier.storage.names();
        int created = operationCount("create") + operationCount("put");

        simulation.runUntil(old::isStopped, MAX_STEPS, "stale owner resumes and detects that it is fenced");
        simulation.runFor(1_000_000);
        assertThat(operationCount("create") + operationCount("put"))
                .as("chunks created, including those of the stale owner")
                .isGreaterThan(created);
        assertThat(tier.storage.names()).hasSizeGreaterThan(known.size());
        settle();
        assertThat(tier.storage.names()).isEqualTo(known);
        restart();
        for (String segment : segments) {
            assertThat(read(segment, 0, 20_000)).isEqualTo(contents.get(segment));
        }
    }

    @Test
    void retainsDataInLogDuringStorageOutage() {
        create("a");
        tier.storage.setUnavailable(true);
        byte[] data = appendMany("a", 200);
        simulation.runFor(60_000_000);
        assertThat(tier.status().state()).isEqualTo(TierStatus.State.FAILING);
        assertThat(tier.status().logBytes()).isEqualTo(200_000);
        assertThat(tier.status().waitingMillis()).isGreaterThan(50_000);
        assertThat(tier.status().problem()).contains("timed out");
        restart();
        assertThat(read("a", 0, 200_000)).isEqualTo(data);
        awaitStatus();
        assertThat(tier.status().state()).isEqualTo(TierStatus.State.STARTING);
        tier.storage.setUnavailable(false);
        settle();
        assertThat(read("a", 0, 200_000)).isEqualTo(data);
    }

    /**
     * Otherwise a backlog would keep growing: it would alternate between reads and writes, whereas new data needs only
     * writes.
     */
    @Test
    @Tag("long")
    void overlapsLogReadsWithChunkWrites() {
        create("a");
        tier.storage.setUnavailable(true);
        ByteArrayOutputStream data = new ByteArrayOutputStream();
        for (int i = 0; i < 70; i++) {
            data.writeBytes(append("a", WRITE_BYTES));
        }
        restart();
        tier.storage.setUnavailable(false);
        tier.storage.faults(SLOW);
        int[] reads = new int[1];
        simulation.runUntil(
                () -> {
                    if (tier.storage.writesInFlight() == 0) {
                        reads[0] = logs.reads();
                    }
                    return logs.reads() > reads[0];
                },
                MAX_STEPS,
                "a read starts while a write is in flight");
        tier.storage.faults(Faults.NONE);
        settle();
        assertThat(read("a", 0, data.size())).isEqualTo(data.toByteArray());
    }

    @Test
    void failsOnlyReadsOfCorruptFrame() {
        tier.storage.setUnavailable(true);
        create("a");
        create("b");
        byte[] corrupt = append("a", 1_000);
        long frame = logs.durableFrame("p0");
        byte[] others = appendMany("b", 20);
        restart();
        logs.corrupt("p0", frame);
        tier.storage.setUnavailable(false);
        CapturedReply failedRead = send(new SegmentCommand.Read("a", 0, 1_000, 1));
        simulation.runUntil(() -> failedRead.isLost, MAX_STEPS, "the read fails");
        simulation.runUntil(() -> tier.status().logBytes() == corrupt.length, MAX_STEPS, "all other data is in chunks");
        assertThat(read("b", 0, others.length)).isEqualTo(others);
        byte[] later = append("a", 1_000);
        assertThat(read("a", 1_000, 1_000)).isEqualTo(later);
        assertThat(owner.isServing()).isTrue();

        logs.repair("p0");
        settle();
        assertThat(read("a", 0, 1_000)).isEqualTo(corrupt);
    }

    @Test
    void replacesBaseThatRejectsWrites() {
        create("a");
        checkpoints.faults(new Faults(300, 0, 0, 0.5, 0, 0, 0, 0, 0, 1, 0, 0.1));
        byte[] data = appendMany("a", 60);
        simulation.runUntil(owner::isStopped, MAX_STEPS, "the owner fails");
        checkpoints.faults(Faults.NONE);
        restart();
        assertThat(read("a", 0, data.length)).isEqualTo(data);
    }

    /** A local failure causes the node to yield the partition to another node. */
    @Test
    void reportsLocalFailureWhenBaseRejectsWritesDuringReplay() {
        execute(new SegmentCommand.CreateTable("table", 0, 0));
        TableEntry entry =
                new TableEntry(Unpooled.wrappedBuffer(new byte[1]), TableKey.ANY_VERSION, Unpooled.EMPTY_BUFFER);
        execute(new SegmentCommand.TableOperation(
                "table", new TableCommand.Put(List.of(entry), TableCommand.ANY_LENGTH)));
        owner.crash();
        checkpoints.faults(new Faults(300, 0, 0, 0.5, 0, 0, 0, 0, 0, 1, 0, 0.1));
        PartitionOptions eagerRowWrites =
                new PartitionOptions(4, 8L << 20, PartitionBudgets.UNLIMITED, 2L << 20, 1 << 20, 50, 1, 60_000, false);
        var recovering = new SimulatedPartition<SegmentCommand, SegmentReply>(
                simulation, "p0", logs, checkpoints, (loop, self) -> tier.machine(loop, self), eagerRowWrites);
        Set<LogException.Kind> kinds = EnumSet.noneOf(LogException.Kind.class);
        for (int i = 0; i < 20; i++) {
            var next = recovering.start();
            simulation.runUntil(next::isStopped, MAX_STEPS, "recovery fails");
            assertThat(next.cause()).isInstanceOfSatisfying(LogException.class, cause -> kinds.add(cause.kind()));
        }
        assertThat(recovering.recoveries()).isZero();
        assertThat(kinds).containsExactlyInAnyOrder(LogException.Kind.LOCAL, LogException.Kind.UNAVAILABLE);
        checkpoints.faults(Faults.NONE);
    }

    @Test
    void leavesMismatchedStorageUntouched() {
        create("a");
        appendMany("a", 20);
        settle();
        tier.storage.replace("another");
        restart();
        simulation.runUntil(
                () -> tier.status().state() == TierStatus.State.WRONG_STORAGE,
                MAX_STEPS,
                "storage mismatch is detected");
        assertThat(tier.status().problem()).contains("simulated", "another");
        CapturedReply waiting = send(new SegmentCommand.Read("a", 0, 100, 1));
        simulation.runFor(10_000_000);
        assertThat(waiting.reply)
                .as("unreadable data must not be reported as absent")
                .isNull();
        assertThat(operationCount("delete")).isZero();
    }

    @Test
    void coalescesReadsOfSameRange() {
        create("a");
        byte[] data = appendMany("a", 600);
        settle();
        restart();
        simulation.runFor(1_000_000);
        tier.storage.faults(SLOW);
        int before = operationCount("read");
        CapturedReply[] results = new CapturedReply[1_000];
        for (int i = 0; i < results.length; i++) {
            results[i] = send(new SegmentCommand.Read("a", 300_000, 10_000, i));
        }
        simulation.runUntil(
                () -> Arrays.stream(results).allMatch(result -> result.reply != null), MAX_STEPS, "all reads complete");
        assertThat(operationCount("read") - before).isEqualTo(1);
        assertThat(results)
                .allSatisfy(result -> assertThat(result.data).isEqualTo(Arrays.copyOfRange(data, 300_000, 310_000)));
    }

    @Test
    void doesNotReportOutageForTransientReadFailure() {
        create("a");
        byte[] data = appendMany("a", 20);
        settle();
        restart();
        settle();
        tier.storage.setUnavailable(true);
        CapturedReply result = send(new SegmentCommand.Read("a", 0, 20_000, 1));
        simulation.after(50_000, () -> tier.storage.setUnavailable(false));
        simulation.runUntil(
                () -> {
                    assertThat(tier.status().state()).isEqualTo(TierStatus.State.RUNNING);
                    return result.reply != null;
                },
                MAX_STEPS,
                "the read is retried");
        assertThat(result.data).isNotEmpty().isEqualTo(Arrays.copyOf(data, result.data.length));
    }

    @Test
    void readsRecentlyFlushedDataFromMemory() {
        create("a");
        byte[] data = appendMany("a", 100);
        settle();
        assertThat(read("a", 0, 100_000)).isEqualTo(data);
        assertThat(operationCount("read")).isZero();
        restart();
        assertThat(read("a", 0, 100_000)).isEqualTo(data);
        assertThat(operationCount("read")).isPositive();
    }

    @Test
    void mergesSmallChunks() {
        logs.reclaimsSpace = false;
        create("a");
        byte[] data = new byte[0];
        for (int i = 0; i < 6; i++) {
            byte[] more = appendMany("a", 3);
            data = Arrays.copyOf(data, data.length + more.length);
            System.arraycopy(more, 0, data, data.length - more.length, more.length);
            settle();
            restart();
        }
        simulation.runUntil(() -> tier.hasSettled() && operationCount("merge") > 0, MAX_STEPS, "chunks are merged");
        assertThat(operationCount("delete"))
                .as("a rebuild needs the merge sources until a checkpoint references the target")
                .isZero();
        simulation.runFor(PartitionOptions.DEFAULT.checkpointMillis() * 1_000);
        settle();
        assertThat(tier.storage.names()).hasSizeLessThan(4);
        assertThat(read("a", 0, data.length)).isEqualTo(data);
    }

    @Test
    void doesNotRewriteLargeChunkWhenMergingSmallOnes() {
        create("a");
        append("a", 10_000);
        settle();
        List<String> large = List.copyOf(tier.storage.names());
        assertThat(large).hasSize(1);
        for (int i = 0; i < 9; i++) {
            restart();
            append("a", 1_000);
            settle();
        }
        simulation.runUntil(
                () -> tier.hasSettled() && operationCount("merge") > 0, MAX_STEPS, "small chunks are merged");
        assertThat(tier.storage.names()).containsAll(large);
    }

    @ParameterizedTest
    @CsvSource({"true, 4096, 0", "true, 4095, 1", "false, 4096, 1"})
    @Tag("long")
    void mergesLargeChunksOnlyIfStorageCopiesData(boolean referencesLog, int chunkKib, int merges) {
        TierLimits limits = new TierLimits(8 << 20, 8 << 20, 32 << 20, 4, 4, 1_000, 2);
        StorageTraits traits = new StorageTraits(true, 4, 1, true, referencesLog, false);
        tier = new SimulatedTier(simulation, new TierOptions(100_000, 50, 8 << 20, limits), traits);
        create("a");
        restart();
        for (int i = 0; i < 2; i++) {
            append("a", chunkKib << 10);
            // The chunk is sealed once it is idle.
            simulation.runFor(5_000_000);
        }
        settle();
        assertThat(operationCount("merge")).isEqualTo(merges);
        assertThat(tier.storage.names()).hasSize(2 - merges);
    }

    @Test
    void mergesOtherChunksWhenSnapshotBlocksMerge() {
        tier = new SimulatedTier(simulation, OPTIONS, new StorageTraits(true, 4, 1, true));
        create("a");
        create("b");
        restart();
        byte[] data = appendMany("a", 3);
        settle();
        tier.storage.takeSnapshot();
        for (int i = 0; i < 5; i++) {
            restart();
            execute(new SegmentCommand.SetupAppend("b", WRITER, 1));
            appendMany("a", 3);
            appendMany("b", 3);
            settle();
        }
        simulation.runUntil(
                () -> tier.hasSettled() && operationCount("merge") > 0, MAX_STEPS, "other chunks are merged");
        assertThat(read("a", 0, data.length)).isEqualTo(data);
    }

    /**
     * Writes continue in the segment's open chunk after a transaction is merged, which splits the chunk into two
     * pieces.
     */
    @Test
    void mergesChunkWithSeveralPiecesOnce() {
        String transaction = "a#transaction.00000000000000000000000000000001";
        create("a");
        byte[] before = append("a", 1_000);
        create(transaction);
        byte[] merged = append(transaction, 2_000);
        settle();
        execute(new SegmentCommand.MergeBatch("a", List.of(transaction)));
        byte[] after = append("a", 1_000);
        settle();
        assertThat(tier.storage.names()).hasSize(2);
        restart();
        simulation.runUntil(() -> tier.storage.names().size() == 1, MAX_STEPS, "chunks are merged");
        assertThat(read("a", 0, 4_000)).isEqualTo(ByteBufUtil.getBytes(Unpooled.wrappedBuffer(before, merged, after)));
    }
}
