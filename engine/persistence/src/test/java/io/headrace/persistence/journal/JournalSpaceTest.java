/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests space reclamation and file reuse in the journal. */
class JournalSpaceTest {
    private static final int FILE_BYTES = 64 << 10;
    private static final int BUDGET_BYTES = 8 * FILE_BYTES;
    private static final int FRAME_BYTES = 10_000;
    private static final JournalOptions LARGE = new JournalOptions(Path.of("unused"), FILE_BYTES, 64 * FILE_BYTES);
    private static final JournalOptions OPTIONS = new JournalOptions(Path.of("unused"), FILE_BYTES, BUDGET_BYTES);

    private final JournalOwner owner = new JournalOwner();

    @AfterEach
    void tearDown() {
        owner.close();
    }

    @Test
    void freesFilesPinnedByIdlePartition() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, reason -> {})) {
            PartitionLog quiet = owner.open(store, "quiet");
            PartitionLog busy = owner.open(store, "busy");
            owner.append(quiet, bytes(1));
            for (int frame = 1; frame <= 200; frame++) {
                owner.append(busy, bytes(frame));
                owner.truncate(busy, frame);
            }
            // Truncate again to wait for pending background work.
            owner.truncate(busy, 200);
            assertThat(store.bytes()).isLessThanOrEqualTo(BUDGET_BYTES + 2 * FILE_BYTES);
            // Read first, because files are freed on the reader thread.
            assertThat(owner.read(quiet, 1)).isEqualTo(bytes(1));
            assertThat(disk.list().stream().filter(JournalFile::isJournalName)).hasSizeLessThan(12);
            owner.append(quiet, bytes(2));
        }
        try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, reason -> {})) {
            PartitionLog quiet = owner.open(store, "quiet");
            assertThat(owner.read(quiet, 1)).isEqualTo(bytes(1));
            assertThat(owner.read(quiet, 2)).isEqualTo(bytes(2));
            assertThat(quiet.nextFrame()).isEqualTo(3);
        }
    }

    @Test
    void freesFileWithDuplicateFrame() {
        JournalFile file = new JournalFile("memory", JournalFormat.random(), 1, new MemoryDirectory(1).open("file"));
        FrameIndex index = new FrameIndex();
        for (int copy = 1; copy <= 2; copy++) {
            FrameRun run = new FrameRun(file, 1);
            run.add((long) copy * JournalFile.SECTOR_BYTES, 100);
            index.add(run);
        }
        file.markComplete();
        index.removeBelow(2);
        assertThat(file.isNeeded()).isFalse();
    }

    @Test
    void requestsReclaimUntilOldestFramesAreTruncated() throws IOException {
        try (JournalLogStore store = JournalLogStore.open(new MemoryDirectory(1), OPTIONS, reason -> {})) {
            PartitionLog log = owner.open(store, "busy");
            owner.append(log, bytes(1));
            assertThat(log.reclaimBelow()).isZero();
            while (log.reclaimBelow() == 0) {
                owner.append(log, bytes(log.nextFrame()));
                owner.truncate(log, 1); // no-op truncation to wait for the cleaner
            }
            assertThat(log.nextFrame()).isGreaterThan(BUDGET_BYTES / FRAME_BYTES / 2);
            assertThat(log.reclaimBelow()).isBetween(2L, log.nextFrame() / 2);
            owner.truncate(log, log.nextFrame() - 2);
            owner.truncate(log, log.nextFrame() - 1);
            assertThat(log.reclaimBelow()).isZero();
        }
    }

    /** Its frames may hold data that has been flushed already, so a copy would write that data again. */
    @Test
    @Tag("long")
    void asksIdlePartitionToTruncateBeforeCopyingItsFrames() throws IOException {
        try (JournalLogStore store = JournalLogStore.open(new MemoryDirectory(1), LARGE, reason -> {})) {
            PartitionLog quiet = owner.open(store, "quiet");
            PartitionLog busy = owner.open(store, "busy");
            owner.append(quiet, bytes(1));
            for (int frame = 1; frame <= LARGE.budgetBytes() / 5 * 4 / FRAME_BYTES; frame++) {
                owner.append(busy, bytes(frame));
                owner.truncate(busy, frame);
            }
            assertThat(quiet.reclaimBelow()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 20_000})
    void fillsWithZerosOnlyAheadOfSmallWrites(int frameBytes) throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        try (JournalLogStore store = JournalLogStore.open(disk, LARGE, reason -> {})) {
            owner.append(owner.open(store, "log"), new byte[frameBytes]);
            assertThat(disk.bytes(JournalFile.name(1)).length).isEqualTo(frameBytes == 100 ? FILE_BYTES : 24_576);
        }
    }

    @Test
    void freesDeletedDataWithoutFurtherWrites() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        try (JournalLogStore store = JournalLogStore.open(disk, LARGE, reason -> {})) {
            PartitionLog kept = owner.open(store, "kept");
            PartitionLog deleted = owner.open(store, "deleted");
            owner.append(kept, bytes(1));
            for (int frame = 1; frame <= 2 * LARGE.budgetBytes() / FRAME_BYTES; frame++) {
                if (frame % 20 == 1) {
                    owner.append(kept, bytes(kept.nextFrame()));
                }
                owner.append(deleted, bytes(frame));
            }
            owner.truncate(kept, 2);
            owner.truncate(deleted, deleted.nextFrame());

            eventually(() -> store.bytes() <= LARGE.budgetBytes());
            eventually(() -> disk.list().stream()
                            .filter(name -> JournalFile.isJournalName(name) || JournalFile.isSpareName(name))
                            .count()
                    <= 64 + 2);
            for (long frame = 2; frame < kept.nextFrame(); frame++) {
                assertThat(owner.read(kept, frame)).isEqualTo(bytes(frame));
            }
        }
    }

    /**
     * Each frame occupies a whole sector. Counting only frame lengths would make a full file appear nearly empty, so it
     * would be copied repeatedly.
     */
    @Test
    void doesNotCopyFileFullOfSmallFrames() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, reason -> {})) {
            PartitionLog quiet = owner.open(store, "quiet");
            PartitionLog other = owner.open(store, "other");
            for (int frame = 0; frame < (BUDGET_BYTES + FILE_BYTES) / JournalFile.SECTOR_BYTES; frame++) {
                owner.append(quiet, new byte[20]);
            }
            for (int round = 0; round < 3; round++) {
                owner.append(other, new byte[20]);
                owner.truncate(other, other.nextFrame()); // waits for the cleaner
            }
            assertThat(owner.read(quiet, 1)).hasSize(20); // waits for the reader thread, which frees files
            assertThat(store.bytes()).isGreaterThan(BUDGET_BYTES);
            assertThat(disk.list()).contains(JournalFile.name(1));
        }
    }

    /** Oversized files would be only partly filled, so they would appear nearly empty. */
    @Test
    void doesNotReuseOversizedFiles() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        JournalOptions previous = new JournalOptions(Path.of("unused"), 8 * FILE_BYTES, LARGE.budgetBytes());
        try (JournalLogStore store = JournalLogStore.open(disk, previous, reason -> {})) {
            PartitionLog log = owner.open(store, "busy");
            for (int frame = 1; frame <= 100; frame++) {
                owner.append(log, bytes(frame));
            }
        }
        try (JournalLogStore store = JournalLogStore.open(disk, LARGE, reason -> {})) {
            PartitionLog log = owner.open(store, "busy");
            for (int frame = 101; frame <= 200; frame++) {
                owner.append(log, bytes(frame));
                owner.truncate(log, frame);
            }
            eventually(() -> disk.list().stream().noneMatch(name -> name.matches("0+[12]\\..*")));
        }
        for (String name : disk.list()) {
            assertThat(disk.open(name).size()).as(name).isLessThan(2 * FILE_BYTES);
        }
    }

    @Test
    void failsWithoutDataLossWhenDiskIsFull() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        List<String> failures = new ArrayList<>();
        try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, failures::add)) {
            PartitionLog log = owner.open(store, "segments-0");
            owner.append(log, bytes(1));
            owner.append(log, bytes(2)); // ensures that the descriptor update for the new file is queued
            owner.truncate(log, 1); // no-op truncation to wait for that update
            disk.failAfter(0);
            assertThatThrownBy(() -> owner.append(log, bytes(3))).hasCauseInstanceOf(LogException.class);
            assertThatThrownBy(() -> owner.append(log, bytes(4))).hasCauseInstanceOf(LogException.class);
            assertThat(failures).singleElement().asString().contains("simulated disk failure");
        }
        disk.crash();
        try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, failures::add)) {
            assertThat(owner.read(owner.open(store, "segments-0"), 1)).isEqualTo(bytes(1));
        }
    }

    /** Repeatedly appends, truncates, copies frames and reuses files until the disk fails. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    @Tag("long")
    void preservesLiveFramesAcrossCrashes(int seed) throws IOException {
        Random random = new Random(seed);
        MemoryDirectory disk = new MemoryDirectory(seed);
        Map<String, Long> acknowledged = new HashMap<>();
        for (int start = 0; start < 10; start++) {
            try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, reason -> {})) {
                List<PartitionLog> logs = new ArrayList<>();
                for (String name : List.of("a", "b", "c")) {
                    PartitionLog log = owner.open(store, name);
                    logs.add(log);
                    assertThat(log.nextFrame() - 1).isGreaterThanOrEqualTo(acknowledged.getOrDefault(name, 0L));
                    for (long frame = log.firstFrame(); frame < log.nextFrame(); frame++) {
                        assertThat(owner.read(log, frame)).isEqualTo(bytes(frame));
                    }
                }
                disk.failAfter(random.nextInt(1_000));
                while (true) {
                    // Skew the load: the first partition is nearly idle and the last is busy.
                    int index = (int) Math.sqrt(random.nextInt(9));
                    PartitionLog log = logs.get(index);
                    owner.append(log, bytes(log.nextFrame()));
                    acknowledged.put("abc".substring(index, index + 1), log.nextFrame() - 1);
                    if (random.nextInt(10) == 0) {
                        owner.truncate(log, log.nextFrame() - random.nextInt(10 * (3 - index)));
                    }
                }
            } catch (CompletionException e) {
                assertThat(e).hasCauseInstanceOf(LogException.class);
            }
            if (random.nextBoolean()) {
                disk.crash();
            } else {
                disk.restartProcess();
            }
        }
    }

    private static byte[] bytes(long frame) {
        byte[] bytes = new byte[FRAME_BYTES];
        new Random(frame).nextBytes(bytes);
        return bytes;
    }
}
