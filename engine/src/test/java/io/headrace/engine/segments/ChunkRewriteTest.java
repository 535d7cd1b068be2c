/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.TieredPartition.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.segments.tier.InlineLimits;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.runner.TestTier;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the erasure of truncated data from chunks while appends, merges, truncations and crashes interrupt it. */
class ChunkRewriteTest {
    private static final SegmentCommand ERASE = new InternalSegmentCommand.EraseTruncated();
    private static final int SAMPLE_BYTES = 12;

    @TempDir
    Path directory;

    private ChunkStorage storage;
    private TieredPartition partition;
    private int start;
    private int transactions;

    @BeforeEach
    void open() {
        storage = ChunkStorages.open(directory.toUri());
        partition = TieredPartition.inLockstep(storage, TieredPartition.OPTIONS);
        partition.open(FIRST);
    }

    @AfterEach
    void close() {
        partition.close();
        storage.close();
    }

    static LongStream seeds() {
        return Seeds.select(1, 5);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void erasesTruncatedBytesAndKeepsAllOthers(long seed) throws IOException {
        Random random = new Random(seed);
        if (seed % 5 < 2) {
            partition.inlineLimits = new InlineLimits(60_000, 100_000, 1 << 20);
            restart();
        }
        for (int round = 0; round < TestTier.size(10, 25, 25); round++) {
            for (int i = random.nextInt(4); i >= 0; i--) {
                write(random);
            }
            truncate(random);
            int erasedBelow = start;
            SegmentsTestRig.ReplyCaptor result = partition.submit(ERASE);
            int[] tasks = {random.nextInt(30)};
            partition.runUntil("some tasks have run", () -> tasks[0]-- == 0);
            switch (random.nextInt(4)) {
                case 0 -> restart();
                case 1 -> write(random);
                default -> truncate(random);
            }
            partition.assertContents(FIRST, start);
            partition.runUntil("the erasure has ended", () -> !result.isPending());
            if (result.lost != null) {
                assertThat(result.lost).isEqualTo("crash");
                partition.execute(ERASE);
            }
            assertErasedBelow(erasedBelow);
            partition.assertContents(FIRST, start);
        }
    }

    /** This also shows that the other tests' search can find data, which it could not in compressed records. */
    @Test
    void keepsTruncatedBytesUntilErasure() throws IOException {
        flush(FIRST, 50_000);
        partition.execute(new SegmentCommand.Truncate(FIRST, 25_000));
        assertThatThrownBy(() -> assertErasedBelow(25_000)).hasMessageContaining("offset " + (25_000 - SAMPLE_BYTES));

        partition.execute(ERASE);
        assertErasedBelow(25_000);
    }

    @Test
    void rewritesEachChunkOnlyOnce() throws IOException {
        flush(FIRST, 1_000);
        partition.execute(new SegmentCommand.Truncate(FIRST, 500));
        partition.execute(ERASE);
        List<Path> rewritten = settledFiles();
        partition.execute(ERASE);
        assertThat(settledFiles()).hasSize(1).isEqualTo(rewritten);
    }

    @Test
    void failsUntilMissingChunkIsRestored() throws IOException {
        flush(FIRST, 1_000);
        partition.execute(new SegmentCommand.Truncate(FIRST, 500));
        Path chunk = settledFiles().get(0);
        Path moved = Files.move(chunk, directory.resolve(".moved"));
        SegmentsTestRig.ReplyCaptor result = partition.submit(ERASE);
        partition.runUntil("the erasure has ended", () -> !result.isPending());
        assertThat(result.lost).contains(FIRST, "restore the file");

        Files.move(moved, chunk);
        partition.execute(ERASE);
        assertErasedBelow(500);
        partition.assertContents(FIRST, 500);
    }

    /** A merge splits the open chunk into several pieces. */
    private void write(Random random) {
        if (random.nextInt(3) == 0) {
            String transaction = FIRST + "#transaction.%032x".formatted(++transactions);
            partition.open(transaction);
            flush(transaction, TieredPartition.OPTIONS.flushBytes());
            partition.merge(FIRST, transaction);
        }
        flush(FIRST, 1 + random.nextInt(70_000));
    }

    private void flush(String segment, int bytes) {
        partition.append(segment, bytes);
        partition.status = TierStatus.NEW;
        partition.awaitFlushed();
    }

    private void truncate(Random random) {
        int live = partition.length(FIRST) - start;
        start += random.nextInt(8) == 0 ? live : random.nextInt(live / 2 + 1);
        partition.execute(new SegmentCommand.Truncate(FIRST, start));
    }

    private void restart() {
        partition.crash();
        partition.open(FIRST);
        partition.runUntil("the storage is open", () -> partition.status.state() == TierStatus.State.RUNNING);
    }

    private void assertErasedBelow(int offset) throws IOException {
        for (Path file : settledFiles()) {
            String stored = Files.readString(file, StandardCharsets.ISO_8859_1);
            byte[] written = partition.expected(FIRST);
            for (int distance = SAMPLE_BYTES; distance <= offset; distance += distance / 2) {
                String sample = new String(written, offset - distance, SAMPLE_BYTES, StandardCharsets.ISO_8859_1);
                assertThat(stored.indexOf(sample))
                        .as("offset %d in %s", offset - distance, file)
                        .isNegative();
            }
        }
    }

    private List<Path> settledFiles() throws IOException {
        partition.status = TierStatus.NEW;
        partition.runUntil(
                "unused chunks are deleted",
                () -> partition.status.state() == TierStatus.State.RUNNING && !partition.status.isDeleting());
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(path -> path.toString().endsWith(".rec")).sorted().toList();
        }
    }
}
